/** A real PostgreSQL with the certificates that its manual creates. */

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import pg from "pg";
import { PostgresStore } from "rookery/durable";
import { authority, chain, issue } from "../support/certificates.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

async function warningsOf(
  source: ConstructorParameters<typeof PostgresStore>[0],
): Promise<string> {
  await using store = new PostgresStore(source);
  await store.open();
  return store.openWarnings.join("\n");
}

async function warningsOfPool(options: object): Promise<string> {
  const pool = new pg.Pool(options);
  try {
    return await warningsOf(pool);
  } finally {
    // The server may stop before the connections have ended.
    await pool.on("error", () => {}).end();
  }
}

const none = /^$/;

Deno.test({
  name: "a store opens with each kind of certificate, by a URL or a pool",
  ignore: needs("postgres", "openssl"),
}, async () => {
  await using server = await PostgresServer.start();
  const url = (await server.newDatabase()).replace("127.0.0.1", "localhost");
  const root = authority(), own = authority({ name: "localhost" });
  const middle = authority({ name: "middle", by: root });
  const old = chain(issue({ by: middle, extensions: [] }), middle);
  const ca = root.cert + own.cert, file = `${server.folder}/ca.pem`;
  await Deno.writeTextFile(file, ca);
  const verified = `${url}?sslmode=verify-full&sslrootcert=${file}`;
  const unchecked = verified.replace("verify-full", "no-verify");
  for (const identity of [own, issue({ by: root }), old]) {
    await server.secure(identity);
    assert.match(await warningsOf(verified), none);
  }
  assert.match(await warningsOf(unchecked), none);
  for (const connectionString of [url, unchecked]) {
    assert.match(await warningsOfPool({ connectionString }), none);
  }
  const pools = [
    { connectionString: verified },
    { connectionString: url, ssl: { ca: [Buffer.from(ca)] } },
  ];
  for (const options of pools) {
    assert.match(await warningsOfPool(options), none);
  }

  for (const text of ["", "not PEM", root.cert.replace(/\n.{8}/, "\n")]) {
    await Deno.writeTextFile(file, text);
    await assert.rejects(
      warningsOf(verified),
      /ca\.pem has no readable certificate\. .*PEM.*CERTIFICATE-----$/,
    );
  }
});
