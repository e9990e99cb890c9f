/**
 * Runs all shards and the teller in one process:
 *
 *     deno run -A main.ts              # a SQLite file for each shard
 *     deno run -A main.ts URL          # a schema for each, on one PostgreSQL server
 *     deno run -A main.ts URL URL URL  # a server for each
 *
 * @module
 */
import process from "node:process";
import { shards } from "./account.ts";
import { startShard } from "./cluster.ts";

const urls = process.argv.slice(2);
if (urls.length > 1 && urls.length !== shards.length) {
  throw new Error(
    `Pass one URL, or one for each of the ${shards.length} shards`,
  );
}

const hosts = [];
for (const shard of shards) {
  hosts.push(await startShard(shard, urls[shard] ?? urls[0]));
}
await import("./teller.ts");
await Promise.all(hosts.map((host) => host.stop()));
