/**
 * Replaces the replicas one by one, while the bank is in use.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import {
  checkEvents,
  checkSubscribers,
  checkTransfers,
} from "./check_events.ts";
import { checkRepeats, peaksOf, runsOf } from "./check_work.ts";
import { limits } from "./bank.ts";
import { Cluster, type History, slots } from "./cluster.ts";
import { newDatabase } from "./database.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { someOf } from "../support/sim_scenario.ts";

/** So long that no lease runs out and no call times out, also on a loaded machine. */
const leaseMs = 60_000;

/** What replicas publish when something has gone wrong. */
const alarms = [
  "store_failed",
  "store_warning",
  "lease_lost",
  "actor_crashed",
];

// Each cluster starts five replicas, so an ordinary run has only one of them.
for (
  const [store, isConnected] of someOf(
    "deployments",
    [
      ["PostgreSQL", false],
      ["SQLite", true],
      ["PostgreSQL", true],
      ["SQLite", false],
    ] as const,
  )
) {
  Deno.test(
    `a rolling deployment fails no call and repeats no work (${store}, connected: ${isConnected})`,
    { ignore: needs("postgres") },
    async () => {
      await using server = store === "PostgreSQL"
        ? await PostgresServer.start()
        : undefined;
      check(await deploy(isConnected, server));
    },
  );
}

async function deploy(
  isConnected: boolean,
  server?: PostgresServer,
): Promise<History> {
  await using stack = new AsyncDisposableStack();
  const folder = temporaryFolder(stack);
  const database = await newDatabase(folder, server);
  const cluster = stack.use(
    new Cluster({
      folder,
      database,
      isConnected,
      leaseMs,
      seed: 1,
      pace: 1,
      openMax: 1,
    }),
  );

  async function add(slot: number): Promise<void> {
    await cluster.start(slot);
    const { name } = cluster.at(slot);
    await eventually(async () => {
      // Reading the logs takes time from the replicas.
      await sleep(400);
      const { log } = cluster;
      const proofs = [
        log.answers("ask"),
        log.answers("job"),
        ...isConnected ? [log.events("node_up")] : [],
      ];
      assert(
        proofs.every((entries) =>
          entries.some(({ replica }) => replica === name)
        ),
        `${name} is not in use`,
      );
    });
  }

  await Promise.all([add(0), add(1)]);
  for (const step of [0, 1, 2]) {
    const leaving = step % slots.length;
    await Promise.all([
      // A server lets its requests finish before it stops its node. The others go on sending it theirs.
      add((step + 2) % slots.length),
      cluster.calm(leaving).then(() => cluster.stop(leaving)),
    ]);
  }
  assert.deepEqual(await cluster.settle(), []);
  return await cluster.audit();
}

function check(history: History): void {
  const { log } = history, runs = runsOf(history, []);
  assert.deepEqual(log.of("failure"), []);
  const raised = alarms.flatMap((type) => log.events(type));
  assert.deepEqual(raised, []);
  // `send` gives up after 10 s, which a loaded machine can take.
  const dropped = log.events("message_dropped").filter(({ event }) =>
    event.reason !== "timeout"
  );
  assert.deepEqual(dropped, []);
  assert.deepEqual(
    [
      ...checkEvents(history),
      ...checkTransfers(history),
      ...checkSubscribers(history),
      ...checkRepeats(runs),
    ],
    [],
  );
  const { concurrency, perKey } = peaksOf(runs);
  assert(concurrency <= limits.concurrency && perKey <= limits.perKey);

  const finished = runs.filter(({ name, ending }) =>
    name === "long" && ending === "done"
  );
  assert.equal(finished.length, log.calls("job").length);
  assert(history.audit.ticks.length > 0);
}

function temporaryFolder(stack: AsyncDisposableStack): string {
  const folder = Deno.realPathSync(Deno.makeTempDirSync());
  return stack.adopt(folder, () => Deno.remove(folder, { recursive: true }));
}
