/** The certificate that comes from the cookie, and what it keeps from strangers. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { connect, createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { connect as connectTls, type ConnectionOptions } from "node:tls";
import {
  type Node,
  type NodeEvent,
  type Reply,
  reply,
  startNode,
} from "rookery";
import { createMachine } from "xstate";
import { cookieIdentity } from "../../../src/ports/tcp/cookie_tls.ts";
import type { DistributionSettings } from "../../../src/protocol/distribution/settings.ts";
import { Secret } from "../../../src/wire/secret.ts";
import { authority, issue } from "../../support/certificates.ts";
import { eventually } from "../../support/eventually.ts";
import { freePort } from "../../support/free_port.ts";
import { needs } from "../../support/needs.ts";
import { eventsOf } from "../../support/sim_distribution.ts";
import { needsAddress } from "../../support/system.ts";

const cookie = "the cookie of this test";

function start(
  name: string,
  distribution: Partial<DistributionSettings>,
  events: NodeEvent[] = [],
): Promise<Node> {
  return startNode(
    {
      name: name.includes("@") ? name : `${name}@127.0.0.1`,
      topologies: {},
      warnings: false,
      distribution: { cookie, ...distribution },
    },
    undefined,
    (event) => events.push(event),
  );
}

async function listen(
  port: number,
  accept: (socket: Socket) => void,
): Promise<Disposable> {
  const server: Server = createServer(accept).listen(port, "127.0.0.2");
  await once(server, "listening");
  return { [Symbol.dispose]: () => void server.close() };
}

Deno.test("the bytes that come from a cookie never change", () => {
  const { ca, cert, key } = cookieIdentity(new Secret("a cookie: café")).pem;
  const hashes = [ca, cert, key].map((pem) =>
    createHash("sha256").update(pem).digest("hex")
  );
  assert.deepEqual(hashes, [
    "80e903f5b27ac022e8b123e8c6dd0667099e20e339c04fe37395efb622971d6b",
    "e8347f83d7a2f673b7203f8310e9a833a6f9261b6f1c44a00f98277a30121689",
    "5c3db3cd062c71954521c3069eec2296356f57fdbfaca359409571473ec37931",
  ]);
});

Deno.test({
  name: "the cookie's certificates pass OpenSSL's strict check",
  ignore: needs("openssl"),
}, () => {
  const { ca, cert } = cookieIdentity(new Secret(cookie)).pem;
  const cwd = mkdtempSync(`${tmpdir()}/rookery-cookie-`);
  try {
    writeFileSync(`${cwd}/ca`, ca);
    for (const purpose of ["sslserver", "sslclient"]) {
      const verify = `verify -x509_strict -CAfile ca -purpose ${purpose}`;
      const options = { cwd, input: cert, encoding: "utf8" } as const;
      assert.match(execFileSync("openssl", verify.split(" "), options), /OK/);
    }
  } finally {
    rmSync(cwd, { recursive: true });
  }
});

Deno.test({
  name: "a relay can read calls only with tls: false",
  ignore: needsAddress("127.0.0.2"),
}, async () => {
  for (const tls of [{}, { tls: false }]) {
    const near = freePort(), far = freePort(), card = "4111 1111 1111 1111";
    let carried = "";
    using _relay = await listen(near, (socket) => {
      const other = connect(far, "127.0.0.2");
      for (const side of [socket, other]) {
        side.on("data", (bytes) => carried += bytes.toString("latin1"))
          .on("error", () => side.destroy());
      }
      socket.pipe(other).pipe(socket);
    });
    await using bank = await start("bank@127.0.0.2", {
      erl_epmd_port: far,
      ...tls,
    });
    await using till = await start("till", { erl_epmd_port: near, ...tls });
    bank.spawn(
      "bank",
      createMachine({
        types: {} as { events: { type: "pay"; reply: Reply<string> } },
        on: { pay: { actions: reply(() => "paid") } },
      }),
    );
    await till.connect(bank.name);
    assert.equal(await till.actor("bank").ask({ type: "pay", card }), "paid");
    assert.equal(carried.includes(card), "tls" in tls);
  }
});

Deno.test({
  name:
    "a node doesn't fall back to plain text for a peer that answers like Erlang",
  ignore: needsAddress("127.0.0.2"),
}, async () => {
  const port = freePort(), firstBytes: number[] = [];
  using _peer = await listen(port, (socket) => {
    socket.on("error", () => socket.destroy()).once("data", (bytes: Buffer) => {
      firstBytes.push(bytes[0]!);
      socket.end("\0\x03sok");
    });
  });
  await using node = await start("web", { erl_epmd_port: port });
  await assert.rejects(node.connect("peer@127.0.0.2"), {
    reason: "tls_refused",
    message: /tls: false.*upgrade it/,
  });
  // Both attempts began with a TLS handshake.
  assert.deepEqual(firstBytes, [22, 22]);
});

Deno.test({
  name: "a listener answers only TLS 1.3 with the certificate of its cookie",
  ignore: needs("openssl"),
}, async () => {
  const port = freePort();
  await using _node = await start("web", { erl_epmd_port: port });
  const name = Buffer.from(
    "N\0\0\0\x04\x07\x07\x4f\xbd\0\0\0\x07\0\x03a@b",
    "latin1",
  );
  const isAnswered = (options: ConnectionOptions): Promise<boolean> =>
    new Promise((resolve) => {
      const to = { host: "127.0.0.1", port, rejectUnauthorized: false };
      const socket = connectTls({ ...to, ...options });
      socket.write(Buffer.concat([Buffer.of(0, 0, 0, name.length), name]));
      socket.on("error", () => socket.destroy())
        .on("close", () => resolve(false))
        .once("data", () => {
          resolve(true);
          socket.destroy();
        });
    });
  const right = cookieIdentity(new Secret(cookie)).pem;
  assert.equal(await isAnswered(right), true);
  const refused = [
    {},
    { ...right, maxVersion: "TLSv1.2" as const },
    cookieIdentity(new Secret(`${cookie}?`)).pem,
    issue({ by: authority() }),
  ];
  for (const options of refused) assert.equal(await isAnswered(options), false);
});

Deno.test({
  name: "a node with its own certificate isn't blamed on its cookie",
  ignore: needs("openssl"),
}, async () => {
  const epmd_port = freePort(), by = authority();
  const tls = { ca: by.cert, ...issue({ by }) };
  await using a = await start("a", { epmd_port });
  await using b = await start("b", { epmd_port, tls });
  await assert.rejects(a.connect(b.name), {
    reason: "certificate_refused",
    message: /the same distribution\.tls/,
  });
});

Deno.test("if only one node has tls: false, the listener has a problem that names it, whichever side dials", async () => {
  for (const tls of [true, false]) {
    const epmd_port = freePort(), events: NodeEvent[] = [];
    await using listener = await start("a", { epmd_port, tls }, events);
    await using dialler = await start("b", { epmd_port, tls: !tls });
    await assert.rejects(dialler.connect(listener.name), /--no-dist-tls/);
    await eventually(() => {
      const [problem] = events.flatMap((it) =>
        it.type === "problem_started" ? [it.problem] : []
      );
      assert.equal(problem?.kind, "peer_refused");
      assert.match(problem.text, /--no-dist-tls/);
    });
  }
});

Deno.test("a new cookie applies to the listener, and open connections stay", async () => {
  const epmd_port = freePort(), next = { epmd_port, cookie: `${cookie} 2` };
  const events: NodeEvent[] = [];
  await using a = await start("a", { epmd_port }, events);
  await using b = await start("b", { epmd_port });
  await b.connect(a.name);
  await a.reconfigureDistribution(next);
  await using old = await start("old", { epmd_port });
  await using c = await start("c", next);
  await eventually(() => c.connect(a.name));
  await assert.rejects(old.connect(a.name), { reason: "wrong_cookie" });
  assert.deepEqual(a.nodes().map((it) => it.node), [b.name, c.name]);
  await eventually(() =>
    assert.equal(
      eventsOf({ events }, "connections_refused")[0]?.reason,
      "wrong_cookie",
    )
  );
});
