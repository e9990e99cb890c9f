/**
 * What a URL without `sslmode` or without a database means, with a real PostgreSQL at an address that isn't loopback's.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connect, createServer, type Socket } from "node:net";
import { fileURLToPath } from "node:url";
import { isLocalHost } from "../../src/durable/store/postgres/postgres_url.ts";
import { authority, issue } from "../support/certificates.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";

const ignore = needs("postgres", "openssl", "ip");

const program = fileURLToPath(
  new URL("postgres_remote_program.ts", import.meta.url),
);

/** What the program must print, for this URL or these options of a pool, and these variables. */
type Attempt = readonly [RegExp, string | object, Record<string, string>?];

const plain = /^plain opened$/, encrypted = /^hidden opened$/;
const lacksTls = /^hidden .*does not support SSL.*sslmode=disable/;
const remote = "postgres://test@10.0.0.5/postgres";

/** The namespace has only its loopback, with two more addresses. */
async function check(
  server: PostgresServer,
  attempts: readonly Attempt[],
  { flags = ["-A"], env = {} }: {
    flags?: readonly string[];
    env?: Record<string, string>;
  } = {},
): Promise<void> {
  await using host = await loneHost();
  for (const address of ["10.0.0.5", "10.0.0.6"]) {
    await host.ip("address", "add", `${address}/32`, "dev", "lo");
  }
  // PostgreSQL offers no TLS on its own Unix socket.
  const socket = `${server.folder}/relay`, sockets: Socket[] = [];
  const relay = createServer((client) => {
    const upstream = connect(server.port, "127.0.0.1");
    sockets.push(client, upstream);
    client.on("error", () => upstream.destroy());
    upstream.on("error", () => client.destroy());
    client.pipe(upstream).pipe(client);
  });
  await new Promise<void>((resolve) => relay.listen(socket, resolve));
  await using _relay = {
    [Symbol.asyncDispose]: () => {
      // A socket whose other half has closed first isn't read any more, so it would never end.
      for (const each of sockets) each.destroy();
      return new Promise<void>((resolve) => relay.close(() => resolve()));
    },
  };
  const output = await host.run([
    ...[Deno.execPath(), "run", "--no-check", ...flags, program, socket],
    JSON.stringify(attempts.map(([, ...rest]) => rest)),
  ], { env });
  const lines = output.trim().split("\n");
  assert.equal(lines.length, attempts.length, output);
  attempts.forEach(([expected, url], at) =>
    assert.match(lines[at]!, expected, `${JSON.stringify(url)}: ${lines[at]}`)
  );
}

Deno.test(
  "PostgreSQL: beyond loopback, a store logs in without TLS only if that was chosen",
  { ignore },
  async () => {
    await using server = await PostgresServer.start();
    await check(server, [
      [lacksTls, remote],
      [lacksTls, `${remote}?sslmode=`],
      [lacksTls, `${remote}?ssl=`],
      [lacksTls, remote, { PGSSLMODE: "allow" }],
      [lacksTls, "postgres://test@localhost/postgres?host=10.0.0.5"],
      [lacksTls, "postgres://test@/postgres", { PGHOST: "10.0.0.5" }],
      [plain, `${remote}?sslmode=disable`],
      [plain, remote, { PGSSLMODE: "disable" }],
      [plain, "postgres://test@127.0.0.1/postgres"],
      [plain, "postgres://test@localhost/postgres"],
      [plain, "postgres://test@127.0.0.1", { PGDATABASE: "postgres" }],
    ]);
  },
);

Deno.test(
  "PostgreSQL: beyond loopback, a program's own pool must choose whether it uses TLS",
  { ignore },
  async () => {
    await using server = await PostgresServer.start();
    const lacksChoice = /^hidden .*plain text.*ssl: true.*ssl: false/;
    const fields = { user: "test", database: "postgres" };
    await check(server, [
      [lacksChoice, { connectionString: remote }],
      [lacksChoice, { ...fields, host: "10.0.0.5" }],
      [lacksChoice, fields, { PGHOST: "10.0.0.5" }],
      [/^hidden .*does not support SSL/, {
        connectionString: remote,
        ssl: true,
      }],
      [
        /^hidden .*does not support SSL/,
        { connectionString: remote },
        { PGSSLMODE: "require" },
      ],
      [plain, { connectionString: remote, ssl: false }],
      [plain, { connectionString: `${remote}?sslmode=disable` }],
      [plain, { connectionString: remote }, { PGSSLMODE: "disable" }],
      [plain, fields],
    ]);
  },
);

Deno.test(
  "PostgreSQL: beyond loopback, a store verifies the authority and the name by default",
  { ignore },
  async () => {
    await using server = await PostgresServer.start();
    const root = authority(), file = `${server.folder}/ca.pem`;
    await Deno.writeTextFile(file, root.cert);
    await server.secure(
      issue({ by: root, extensions: ["subjectAltName=IP:10.0.0.5"] }),
    );
    await check(server, [
      [encrypted, remote],
      [encrypted, { connectionString: remote, ssl: true }],
      [/^hidden .*Cannot use PostgreSQL/, remote.replace("0.5", "0.6")],
    ], { env: { DENO_CERT: file, NODE_EXTRA_CA_CERTS: file } });
    await check(server, [
      [/^hidden .*Add sslrootcert=FILE/, remote],
      [encrypted, `${remote}?sslrootcert=${file}`],
      [encrypted, remote, { PGSSLMODE: "no-verify" }],
    ]);
  },
);

Deno.test(
  "PostgreSQL: variables that Deno hides neither turn TLS off nor change the database",
  { ignore },
  async () => {
    await using server = await PostgresServer.start();
    const lacksDatabase = /^hidden .*names no database.*PGDATABASE/;
    await check(server, [
      [lacksTls, remote],
      [lacksDatabase, "postgres://test@127.0.0.1"],
      [lacksDatabase, "postgres://test@127.0.0.1/?sslmode=disable"],
      [plain, `${remote}?sslmode=disable`],
    ], {
      flags: [
        "--allow-net",
        "--allow-read",
        "--allow-write",
        "--allow-env=DATABASE_URL",
      ],
      env: { PGSSLMODE: "verify-full", PGDATABASE: "postgres" },
    });
  },
);

Deno.test("only loopback and Unix sockets count as this computer", () => {
  const local =
    "localhost LocalHost. 127.0.0.2 ::1 ::ffff:127.0.0.1 0.0.0.0 /tmp".split(
      " ",
    );
  const others =
    "db 10.0.0.5 127.example.com localhost.example.com fe80::1 ::ffff:10.0.0.1"
      .split(" ");
  assert.deepEqual([...local, ...others].filter(isLocalHost), local);
});
