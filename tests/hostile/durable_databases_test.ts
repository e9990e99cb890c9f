import assert from "node:assert/strict";
// Downloads what the program imports: where it runs there is no network.
import "./durable_databases_node.ts";
import { bundled } from "../support/bundled.ts";
import { needs } from "../support/needs.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { PostgresServer, sql } from "../support/postgres.ts";

const PATIENCE_MS = 60_000;

Deno.test(
  "types on separate databases exchange events in both directions, once and in order, through kill -9",
  { ignore: needs("ip", "postgres") },
  async () => {
    await using server = await PostgresServer.start();
    await using host = await loneHost();
    const types = ["order", "stock"];
    const urls = [await server.newDatabase(), await server.newDatabase()];
    const start = async (at: number): Promise<RunningProcess> => {
      const node = host.spawn([
        Deno.execPath(),
        ...["run", "--allow-net", "--allow-read", "--allow-write"],
        bundled("tests/hostile/durable_databases_node.ts"),
        types[at]!,
        `${urls[at]}?host=${server.folder}`,
      ], { input: true });
      await node.waitFor(/^hosting/, PATIENCE_MS);
      return node;
    };
    const nodes = await Promise.all([start(0), start(1)]);
    const told: number[][] = [[], []];
    const tell = async (at: number): Promise<void> => {
      const numbers = told[at]!;
      for (let left = 20; left > 0; left--) {
        await nodes[at]!.writeLine(`tell ${numbers.push(numbers.length + 1)}`);
      }
      const last = new RegExp(`^told ${numbers.length}$`);
      await nodes[at]!.waitFor(last, PATIENCE_MS);
    };
    const check = async (at: number): Promise<void> => {
      const numbers = told[1 - at]!, start = `received ${numbers.length}: `;
      await nodes[at]!.writeLine(`await ${numbers.length}`);
      await nodes[at]!.waitFor(new RegExp(`^${start}`), PATIENCE_MS);
      assert.equal(nodes[at]!.lines.at(-1), start + numbers);
    };
    const kill = async (at: number): Promise<void> => {
      nodes[at]!.kill("SIGKILL");
      await nodes[at]!.status;
    };

    await Promise.all([tell(0), tell(1)]);
    await Promise.all([check(0), check(1)]);
    // The first dies while events are under way. The second then dies with events that nobody could take.
    await Promise.all([tell(1), tell(0).then(() => kill(0))]);
    await tell(1);
    await kill(1);
    nodes.splice(0, 2, ...await Promise.all([start(0), start(1)]));
    await Promise.all([tell(0), tell(1)]);
    await Promise.all([check(0), check(1)]);
    for (const [at, url] of urls.entries()) {
      const ids = await sql(url, "SELECT id FROM durable_actor");
      assert.deepEqual(ids, [[`${types[at]}/1`]]);
    }
  },
);
