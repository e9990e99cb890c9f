/** TLS of the real port against itself. openssl creates the certificates for each run. */

import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { tcpNetwork } from "../../../src/ports/tcp/network.ts";
import type { TlsOptions } from "../../../src/ports/world.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { manyTurns } from "../../support/many_turns.ts";
import { needs } from "../../support/needs.ts";
import { bytes, isExactly, pattern, TcpBench, text } from "./recording.ts";

interface Identity {
  readonly cert: string;
  readonly key: string;
}

interface Certificates {
  readonly ca: string;
  readonly server: Identity;
  readonly client: Identity;
  readonly selfSigned: Identity;
}

const extensions =
  "subjectAltName=DNS:localhost,IP:127.0.0.1\nextendedKeyUsage=serverAuth,clientAuth\nbasicConstraints=CA:FALSE\n";

async function openssl(folder: string, command: string): Promise<void> {
  const { success, stderr } = await new Deno.Command("openssl", {
    args: command.split(" "),
    cwd: folder,
    stderr: "piped",
    stdout: "null",
  }).output();
  assert(success, new TextDecoder().decode(stderr));
}

async function makeCertificates(): Promise<Certificates> {
  const folder = await Deno.makeTempDir();
  try {
    const read = (name: string) => Deno.readTextFile(`${folder}/${name}`);
    // LibreSSL, which macOS has, doesn't name the curve by default.
    const key =
      "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -pkeyopt ec_param_enc:named_curve -nodes";
    const selfSigning = `req -x509 -days 2 ${key}`;
    await Deno.writeTextFile(`${folder}/ext`, extensions);
    await openssl(
      folder,
      `${selfSigning} -keyout ca.key -out ca.pem -subj /CN=CA`,
    );
    for (const name of ["server", "client"]) {
      await openssl(
        folder,
        `req ${key} -keyout ${name}.key -out ${name}.csr -subj /CN=${name}`,
      );
      await openssl(
        folder,
        `x509 -req -sha256 -days 2 -in ${name}.csr -CA ca.pem -CAkey ca.key -CAcreateserial -extfile ext -out ${name}.pem`,
      );
    }
    await openssl(
      folder,
      `${selfSigning} -keyout stranger.key -out stranger.pem -subj /CN=localhost -addext subjectAltName=DNS:localhost,IP:127.0.0.1`,
    );
    const identity = async (name: string) => ({
      cert: await read(`${name}.pem`),
      key: await read(`${name}.key`),
    });
    return {
      ca: await read("ca.pem"),
      server: await identity("server"),
      client: await identity("client"),
      selfSigned: await identity("stranger"),
    };
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

let made: Promise<Certificates> | undefined;

function tlsTest(
  name: string,
  run: (bench: TcpBench, made: Certificates) => Promise<void>,
): void {
  Deno.test({ name, ignore: needs("openssl") }, async () => {
    await using bench = new TcpBench({
      client: tcpNetwork,
      server: tcpNetwork,
      address: "127.0.0.1",
    });
    await run(bench, await (made ??= makeCertificates()));
  });
}

/** Connects to a listener. Returns the client's first event, and the connection that the listener accepted. */
async function connectOverTls(
  bench: TcpBench,
  listen: TlsOptions | undefined,
  tls: TlsOptions | undefined,
  host = "127.0.0.1",
) {
  const listening = await bench.listening({ tls: listen });
  const client = bench.connect({ host, port: listening.local.port, tls });
  return { listening, client };
}

tlsTest(
  "a client accepts a server with a valid certificate, and bytes go both ways",
  async (bench, { ca, server }) => {
    const key = new Secret(server.key);
    const { listening, client } = await connectOverTls(
      bench,
      { ...server, key, verify: "peer" },
      { ca, verify: "peer" },
    );
    const all = pattern(3_000_000);
    client.socket.write(all.slice());
    await bench.until(() => listening.accepted.length > 0);
    const peer = listening.accepted[0]!;
    peer.socket.write(all.slice());
    await bench.until(() =>
      peer.bytesReceived === all.length && client.bytesReceived === all.length
    );
    assert(isExactly(peer, all) && isExactly(client, all));
    client.socket.write(bytes("the end"));
    client.socket.close();
    await bench.waitFor(peer, "closed");
    assert(text(peer).endsWith("the end"));
  },
);

tlsTest(
  "a client refuses a server with another authority or name",
  async (bench, { ca, server, selfSigned }) => {
    const trials: [Identity, TlsOptions][] = [
      [selfSigned, { ca, verify: "peer" }],
      [server, { ca, verify: "peer", serverName: "other.example" }],
      [server, { ca: selfSigned.cert, verify: "peer" }],
      [server, { verify: "peer" }],
    ];
    for (const [identity, tls] of trials) {
      const { client } = await connectOverTls(
        bench,
        { ...identity, verify: "none" },
        tls,
      );
      await bench.waitFor(client, "closed tls certificate_refused");
      assert.equal(client.events.length, 1);
    }
  },
);

tlsTest(
  "the requested name is verified, and so is an address",
  async (bench, { ca, server }) => {
    const listen: TlsOptions = { ...server, verify: "none" };
    for (const host of ["localhost", "127.0.0.1"]) {
      const { client } = await connectOverTls(
        bench,
        listen,
        { ca, verify: "peer" },
        host,
      );
      await bench.waitFor(client, "opened");
    }
  },
);

tlsTest(
  "with verify: none, a client accepts any certificate",
  async (bench, { selfSigned }) => {
    const { client } = await connectOverTls(
      bench,
      { ...selfSigned, verify: "none" },
      { verify: "none", serverName: "any.example" },
    );
    await bench.waitFor(client, "opened");
  },
);

tlsTest(
  "a listener accepts only clients with a trusted certificate",
  async (bench, { ca, server, client, selfSigned }) => {
    const listen: TlsOptions = {
      ...server,
      ca,
      verify: "peer",
      requireClientCertificate: true,
    };
    const connect: TlsOptions = { ca, verify: "peer" };
    const known = await connectOverTls(bench, listen, {
      ...connect,
      ...client,
    });
    await bench.until(() => known.listening.accepted.length === 1);
    for (const other of [{}, selfSigned]) {
      const { listening, client } = await connectOverTls(bench, listen, {
        ...connect,
        ...other,
      });
      await bench.until(() =>
        client.events.some((what) => /closed/.test(what))
      );
      assert.deepEqual(listening.accepted, []);
    }
  },
);

tlsTest(
  "a listener that requires a certificate without verifying it accepts any certificate",
  async (bench, { ca, server, selfSigned }) => {
    const listen: TlsOptions = {
      ...server,
      verify: "none",
      requireClientCertificate: true,
    };
    const connect: TlsOptions = { ca, verify: "peer" };
    const any = await connectOverTls(bench, listen, {
      ...connect,
      ...selfSigned,
    });
    await bench.until(() => any.listening.accepted.length === 1);
    const none = await connectOverTls(bench, listen, connect);
    await bench.until(() =>
      none.client.events.some((what) => /closed/.test(what))
    );
    assert.deepEqual(none.listening.accepted, []);
  },
);

tlsTest(
  "invalid keys and certificates are refused before any attempt",
  async (bench, { ca, server, client }) => {
    const wrong: TlsOptions[] = [
      { verify: "peer" },
      { ...server, key: "no key", verify: "peer" },
      { ...server, cert: "no certificate", verify: "peer" },
      { cert: server.cert, key: client.key, verify: "peer" },
      { ...server, ca: "no authority", verify: "peer" },
    ];
    for (const tls of wrong) {
      const listening = bench.listen({ tls });
      await bench.waitFor(listening, "failed tls certificate_refused");
      assert(!listening.failures[0]!.message.includes("no key"));
      if (!("cert" in tls)) continue;
      const dialed = bench.connect({ port: 9, tls: { ca, ...tls } });
      await bench.waitFor(dialed, "closed tls certificate_refused");
    }
  },
);

tlsTest(
  "a TLS listener refuses clients without TLS, and a TLS client such servers",
  async (bench, { ca, server }) => {
    const withoutTls = await connectOverTls(
      bench,
      { ...server, verify: "none" },
      undefined,
    );
    withoutTls.client.socket.write(bytes("GET / HTTP/1.1\r\n\r\n"));
    await bench.until(() =>
      withoutTls.client.events.some((what) => /closed/.test(what))
    );
    assert.deepEqual(withoutTls.listening.accepted, []);
    const plain = await connectOverTls(bench, undefined, {
      ca,
      verify: "peer",
    });
    await bench.until(() => plain.listening.accepted.length > 0);
    plain.listening.accepted[0]!.socket.write(bytes("220 welcome\r\n"));
    await bench.waitFor(plain.client, "closed tls unknown");
  },
);

for (const side of ["client", "server"]) {
  tlsTest(
    `a paused ${side} makes its sender wait, and then gets all bytes and the end`,
    async (bench, { ca, server }) => {
      const { listening, client } = await connectOverTls(
        bench,
        { ...server, verify: "peer" },
        { ca, verify: "peer" },
      );
      await bench.until(() => listening.accepted.length > 0);
      const peer = listening.accepted[0]!;
      const [reader, sender] = side === "client"
        ? [client, peer]
        : [peer, client];
      reader.socket.pause();
      // More than the system's buffers hold.
      const all = pattern(24_000_000);
      sender.socket.write(all.slice());
      await manyTurns();
      assert(
        sender.socket.waitingBytes > 0,
        "A paused socket read on. If Deno's private `_handle._nativeTcpHandle` has changed, adapt src/ports/tcp/back_pressure.ts",
      );
      reader.socket.resume();
      await bench.until(() => reader.bytesReceived === all.length);
      sender.socket.close();
      await bench.waitFor(reader, "closed");
      assert(isExactly(reader, all));
    },
  );
}

tlsTest(
  "small writes don't wait for the peer's delayed acknowledgement",
  async (bench, { ca, server }) => {
    const { listening, client } = await connectOverTls(
      bench,
      { ...server, verify: "peer" },
      { ca, verify: "peer" },
    );
    await bench.until(() => listening.accepted.length > 0);
    const peer = listening.accepted[0]!;
    for (const [from, to] of [[client, peer], [peer, client]] as const) {
      const timesMs: number[] = [];
      for (let round = 0; round < 30; round++) {
        const beganAtMs = performance.now();
        const sent = to.bytesReceived, answered = from.bytesReceived;
        from.socket.write(bytes("a"));
        await bench.until(() => to.bytesReceived === sent + 1);
        from.socket.write(bytes("b"));
        await bench.until(() => to.bytesReceived === sent + 2);
        to.socket.write(bytes("c"));
        await bench.until(() => from.bytesReceived > answered);
        timesMs.push(performance.now() - beganAtMs);
      }
      // Nagle's algorithm adds 40 ms to every round but the first few. Load slows only some.
      assert(Math.min(...timesMs.slice(10)) < 38, `${timesMs}`);
    }
  },
);

for (const end of ["a regular end", "a reset", "a reset before a write"]) {
  tlsTest(
    `both sides of a TLS connection recognise ${end}`,
    async (bench, { ca, server }) => {
      const host = "127.0.0.1", carriers: Socket[] = [];
      const tls = { ...server, verify: "peer" } as const;
      const listening = await bench.listening({ tls });
      const relay = createServer((near) => {
        const far = connect(listening.local.port, host);
        carriers.push(near, far);
        near.on("data", (chunk) => far.write(chunk));
        far.on("data", (chunk) => near.write(chunk));
      }).listen(0, host);
      await once(relay, "listening");
      const { port } = relay.address() as AddressInfo;
      const client = bench.connect({ host, port, tls: { ca, verify: "peer" } });
      await bench.until(() => listening.accepted.length > 0);
      const sides = [client, listening.accepted[0]!];
      // Unread data would turn a regular end into a reset.
      for (const { socket } of sides) socket.write(bytes("hello"));
      await bench.until(() => sides.every((side) => text(side) === "hello"));
      for (const carrier of carriers) {
        if (end === "a regular end") carrier.destroy();
        else carrier.resetAndDestroy();
      }
      if (end === "a reset before a write") {
        for (const { socket } of sides) socket.write(bytes("too late"));
      }
      await once(relay.close(), "close");
      await bench.until(() =>
        sides.every(({ events }) => events.at(-1)!.startsWith("closed"))
      );
      for (const { failures } of sides) {
        assert.deepEqual(
          failures.map(({ code }) => code),
          end === "a regular end" ? [] : ["reset"],
        );
      }
    },
  );
}

tlsTest(
  "a session from before a change of authority opens no connection",
  async (bench, { ca, server, client, selfSigned }) => {
    const listen = (ca: string) =>
      bench.listening({
        tls: { ...server, ca, verify: "peer", requireClientCertificate: true },
      });
    const [before, after] = [await listen(ca), await listen(selfSigned.cert)];
    // Only Node's client can offer a session.
    const script = `
      const dial = (port, session) => require("node:tls")
        .connect({ ...${
          JSON.stringify(client)
        }, port, host: "127.0.0.1", session, rejectUnauthorized: false })
        .on("error", () => {}).setTimeout(3000, process.exit).resume();
      dial(${before.local.port}).once("session", (session) =>
        dial(${after.local.port}, session).on("close", () => process.exit()));`;
    await new Deno.Command("node", { args: ["-e", script] }).output();
    assert.deepEqual([before.accepted.length, after.accepted.length], [1, 0]);
  },
);
