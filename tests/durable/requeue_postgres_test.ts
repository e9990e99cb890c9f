import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { startNode } from "rookery";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { patienceMs } from "../support/netns_process.ts";
import { PostgresServer } from "../support/postgres.ts";
import { isFullRun } from "../support/sim_scenario.ts";
import { keysUpTo } from "./fleet.ts";

const program = fileURLToPath(new URL("requeue_replica.ts", import.meta.url));
const count = isFullRun ? 1_000 : 100, rate = isFullRun ? 50 : 25;

interface Call {
  readonly name: "charge" | "reserve" | "reserved";
  readonly key: string;
  readonly atMs: number;
  readonly pid: number;
}

Deno.test({
  name:
    "requeued functions keep their rate and their finished steps when one of two replicas is killed",
  ignore: needs("postgres"),
}, async () => {
  await using stack = new AsyncDisposableStack();
  const store = await stack.use(await PostgresServer.start()).newDatabase();
  const file = Deno.makeTempFileSync();
  stack.defer(() => Deno.remove(file));
  const read = async (): Promise<Call[]> =>
    (await Deno.readTextFile(file)).split("\n").slice(0, -1).map((line) =>
      JSON.parse(line)
    );
  const args = ["run", "-A", "--no-check", program, store, file, `${rate}`];
  const replicas = [1, 2].map(() =>
    stack.use(
      new Deno.Command(Deno.execPath(), { args, stdout: "piped" }).spawn(),
    )
  );
  for (const { stdout } of replicas) for await (const _ready of stdout) break;
  const node = stack.use(
    await startNode({ topologies: {}, warnings: false, durable: { store } }),
  );
  const options = { timeoutMs: 4 * patienceMs };
  const jobs = keysUpTo(count).map((key) => node.actor("job", key));
  await Promise.all(jobs.map((job, key) => job.create(`${key}`, options)));

  await eventually(async () => assert.ok((await read()).length > 2 * count));
  const latest = (await read()).at(-1)!;
  replicas.find(({ pid }) => pid === latest.pid)!.kill("SIGKILL");
  for (const job of jobs) await job.result(options);

  const calls = await read(), reserved = new Set<string>();
  for (const { name, key } of calls) {
    if (name === "reserved") reserved.add(key);
    assert.ok(
      name !== "reserve" || !reserved.has(key),
      `${key} reserves again`,
    );
  }
  const times = calls.filter(({ name }) => name === "charge").map(({ atMs }) =>
    atMs
  ).sort((a, b) => a - b);
  assert.ok(times.length >= 2 * count);
  assert.deepEqual(
    times.slice(rate).map((atMs, at) => atMs - times[at]!).filter((ms) =>
      ms < 1_000
    ),
    [],
  );
});
