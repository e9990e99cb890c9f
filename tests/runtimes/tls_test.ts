/**
 * Each TLS client gets the same chains on each runtime. Only servers with a good one receive any data.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createPrivateKey } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { connect, createServer as createTlsServer } from "node:tls";
import { fileURLToPath } from "node:url";
import { clientTls } from "../../src/ports/tcp/tls.ts";
import { authority, issue, ofServer } from "../support/certificates.ts";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { RunningProcess } from "../support/netns_process.ts";
import { isFullRun, someOf } from "../support/sim_scenario.ts";
import { bundle } from "./bundle.ts";
import { chains, type Row } from "./tls_chains.ts";
import type { Dial } from "./tls_clients.ts";

const clients: readonly Dial["client"][] = [
  "distribution",
  "postgres",
  "kubernetes",
];

/** Except in a full run, these get only the chains that `forVariants` matches, and the other chains go to one of `clients`. */
const variants: readonly Dial["client"][] = [
  "postgres with any name",
  "kubernetes without ca",
  "command without ca",
];

const forVariants = /^(direct|other host|other authority)/;

Deno.test({
  name:
    "TLS clients send data only to servers that a trusted authority has signed",
  ignore: needs("openssl", "faketime", "node26", "bun"),
}, async (t) => {
  await using bundles = await bundle(["tests/runtimes/tls_clients.ts"]);
  using servers = new DisposableStack();
  const heard = new Set<string>(), dials: (Dial & { row: Row })[] = [];
  for (const [at, row] of chains().entries()) {
    const caFile = `${bundles.folder}/${at}.pem`;
    await Deno.writeTextFile(caFile, row.ca);
    const isForAll = isFullRun || forVariants.test(row.name);
    for (
      const client of isForAll
        ? [...clients, ...variants]
        : someOf(row.name, clients)
    ) {
      const name = `${client}: ${row.name}`;
      const port = await listen(
        servers,
        serverFor(row, client, () => heard.add(name)),
      );
      dials.push({ name, client, port, caFile, row });
    }
  }
  const file = `${bundles.folder}/dials.json`;
  const epmdPort = await listen(servers, epmd);
  await Deno.writeTextFile(
    file,
    JSON.stringify({ own: issue(), dials, epmdPort }),
  );
  const source = fileURLToPath(import.meta.resolve("./tls_clients.ts"));
  const bundled = `${bundles.folder}/tests/runtimes/tls_clients.js`;
  const commands = {
    deno: [
      Deno.execPath(),
      "run",
      "--no-check",
      "--allow-net",
      `--allow-read=${bundles.folder}`,
      source,
    ],
    node26: [whereIs("node26")!, bundled],
    bun: [whereIs("bun")!, "--no-install", bundled],
  };
  // Deno has accepted bad chains before, so the gate always tries it.
  for (
    const runtime of [
      "deno",
      ...someOf("tls", ["node26", "bun"] as const),
    ] as const
  ) {
    const [program, ...args] = commands[runtime];
    await t.step(runtime, async () => {
      heard.clear();
      const { success, stderr } = await new Deno.Command(program!, {
        args: [...args, file],
      }).output();
      assert(success, new TextDecoder().decode(stderr));
      const wrong = dials.filter(({ name, row, client }) =>
        !row.except?.includes(runtime) &&
        heard.has(name) !==
          isTrusted(row, client)
      );
      assert.deepEqual(wrong.map(({ name }) => name), []);
    });
  }
});

Deno.test({
  name:
    "a server that has only another's certificate is refused, also with version 1",
  ignore: needs("openssl", "node26"),
}, async () => {
  const by = authority();
  const servers = [[], ofServer].flatMap((extensions) => {
    const own = issue({ by, extensions });
    return [own, { ...own, key: withOtherSecret(own.key) }];
  });
  // Deno's own server refuses such a key.
  await using node = new RunningProcess([
    whereIs("node26")!,
    "--eval",
    `
    for (const [at, identity] of ${JSON.stringify(servers)}.entries()) {
      const server = require("node:tls").createServer(identity, (socket) => socket.on("error", () => {}).end());
      server.listen(0, "127.0.0.1", () => console.log(at + " " + server.address().port));
    }`,
  ]);
  await eventually(() => assert.equal(node.lines.length, servers.length));
  const checked = clientTls({ verify: "peer", ca: by.cert }, "localhost");
  assert(checked.ok);
  const results = [];
  for (const line of node.lines.toSorted()) {
    const port = Number(line.split(" ")[1]);
    const socket = connect({ ...checked.value, host: "127.0.0.1", port });
    const result = once(socket, "secureConnect");
    results.push(await result.then(() => "accepted", () => "refused"));
    socket.destroy();
  }
  assert.deepEqual(results, ["accepted", "refused", "accepted", "refused"]);
});

/** A key of P-256 that still names its public part, by which OpenSSL matches it with a certificate. */
function withOtherSecret(key: string): string {
  const der = createPrivateKey(key).export({ type: "sec1", format: "der" });
  // The secret has the bytes 7 to 38.
  der[38]! ^= 1;
  return `-----BEGIN EC PRIVATE KEY-----\n${
    der.toString("base64")
  }\n-----END EC PRIVATE KEY-----\n`;
}

function isTrusted({ name, isGood }: Row, client: Dial["client"]): boolean {
  if (client.endsWith("without ca")) return false;
  return isGood || name === "other host" && client.endsWith("any name");
}

/** Handles connections with the row's chain, and closes them when data arrives. One client gets TLS 1.2. */
function serverFor(
  { server }: Row,
  client: Dial["client"],
  onData: () => void,
): (socket: Socket) => void {
  const maxVersion = client.endsWith("any name") ? "TLSv1.2" : "TLSv1.3";
  const tls = createTlsServer({ ...server, maxVersion }, (socket) => {
    socket.on("error", () => socket.destroy()).once("data", () => {
      onData();
      socket.destroy();
    });
  });
  if (!client.startsWith("postgres")) {
    return (socket) => tls.emit("connection", socket);
  }
  return (socket) =>
    socket.once("data", () => {
      socket.write("S");
      tls.emit("connection", socket);
    });
}

/** Accepts each registration. The port of any other node is its name. */
function epmd(socket: Socket): void {
  socket.once("data", (request: Uint8Array) => {
    if (request[2] === 120) {
      return socket.write(Uint8Array.of(118, 0, 0, 0, 0, 9));
    }
    const name = request.subarray(3), port = Number(String(name));
    const versions = [77, 0, 0, 6, 0, 6];
    socket.end(
      Uint8Array.of(
        119,
        0,
        port >> 8,
        port,
        ...versions,
        0,
        name.length,
        ...name,
        0,
        0,
      ),
    );
  });
}

async function listen(
  servers: DisposableStack,
  accept: (socket: Socket) => void,
): Promise<number> {
  const server = createServer(
    { noDelay: true },
    (socket) => accept(socket.on("error", () => socket.destroy())),
  );
  servers.defer(() => server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}
