/**
 * Runs the commands of docs/examples/bank/README.md.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import { takingTurns } from "../support/soak.ts";

const folder = fileURLToPath(
  new URL("../../docs/examples/bank", import.meta.url),
);
const main = [Deno.execPath(), "run", "-A", `${folder}/main.ts`];

/** Checks the list that the teller prints in its `run`th run. */
function assertBalances(output: string, run: number): void {
  assert.deepEqual(output.match(/^account-.*/gm), [
    `account-0/bob has ${100 * run} cents`,
    `account-1/ann has ${10_000 - 500 * run} cents`,
    `account-1/cleo has ${100 * run} cents`,
    `account-1/dan has ${100 * run} cents`,
    `account-1/eve has ${100 * run} cents`,
    `account-2/finn has ${100 * run} cents`,
  ]);
}

/** The gate runs the example on one kind of database. */
const inTurn = takingTurns("bank", 2);

Deno.test(
  inTurn({
    name: "bank: one command runs three shards on SQLite files",
    ignore: needs("ip"),
  }),
  async () => {
    await using stack = new AsyncDisposableStack();
    const cwd = await Deno.makeTempDir();
    stack.defer(() => Deno.remove(cwd, { recursive: true }));
    const host = stack.use(await loneHost());
    for (const run of [1, 2]) {
      assertBalances(await host.run(main, { cwd }), run);
    }
  },
);

Deno.test(
  inTurn({
    name: "bank: the guide's commands move a shard to another database",
    ignore: needs("ip", "sh", "postgres"),
  }),
  async () => {
    await using server = await PostgresServer.start();
    await using host = await loneHost();
    const newUrl = async () =>
      `${await server.newDatabase()}?host=${server.folder}`;
    const env = { A: await newUrl(), B: await newUrl(), DENO: Deno.execPath() };
    const options = { cwd: folder, env };
    const guide = await Deno.readTextFile(`${folder}/README.md`);
    const [first, second, third, teller, copy, moved] = guide.match(
      /^deno run .*/gm,
    )!
      .map((line) => ["sh", "-c", line.replace("deno", 'exec "$DENO"')]);

    const hosts = [first!, second!, third!].map((command) =>
      host.spawn(command, options)
    );
    for (const shard of hosts) await shard.waitFor(/^Hosting/);
    assertBalances(await host.run(teller!, options), 1);

    await hosts[1]!.stop();
    await host.run(copy!, options);
    hosts[1] = host.spawn(moved!, options);
    assertBalances(await host.run(teller!, options), 2);

    for (const shard of hosts) await shard.stop();
    assertBalances(await host.run([...main, env.A, env.B, env.A]), 3);
  },
);
