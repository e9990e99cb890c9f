/**
 * Replaces the replicas of the latest release with today's, and back, while the bank of ../chaos is in use.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";
import {
  checkEvents,
  checkSubscribers,
  checkTransfers,
} from "../chaos/check_events.ts";
import { checkRepeats, peaksOf, runsOf } from "../chaos/check_work.ts";
import { limits } from "../chaos/bank.ts";
import { Cluster, type History, slots, today } from "../chaos/cluster.ts";
import { newDatabase } from "../chaos/database.ts";
import { eventually } from "../support/eventually.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { checkOutRelease, needsRelease, released } from "./checkout.ts";

/** So long that no lease runs out and no call times out, also on a loaded machine. */
const leaseMs = 60_000;

/** What replicas publish when something has gone wrong. */
const alarms = [
  "store_failed",
  "store_warning",
  "lease_lost",
  "actor_crashed",
];

if (!needsRelease()) {
  Deno.test(
    `replicas of ${released} are upgraded and rolled back under load, with no failed call and no repeated work`,
    {
      ignore: needs("postgres"),
    },
    async (t) => {
      await using stack = new AsyncDisposableStack();
      const folder = temporaryFolder(stack);
      checkOutRelease(folder);
      const old = pathToFileURL(`${folder}/`);
      const server = stack.use(await PostgresServer.start());

      // They mostly wait, so they run side by side.
      const running = Object.entries({
        "PostgreSQL, unconnected": upgradeAndRollBack(old, false, server),
        "PostgreSQL, connected": upgradeAndRollBack(old, true, server),
        "SQLite, unconnected": upgradeAndRollBack(old, false),
        "SQLite, connected": upgradeAndRollBack(old, true),
      });
      await Promise.allSettled(running.map(([, history]) => history));
      for (const [name, history] of running) {
        await t.step(name, async () => check(await history));
      }
    },
  );
}

async function upgradeAndRollBack(
  old: URL,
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

  async function add(slot: number, checkout: URL): Promise<void> {
    await cluster.start(slot, checkout);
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

  await Promise.all([add(0, old), add(1, old)]);
  for (const [step, checkout] of [today, today, old, old].entries()) {
    const leaving = step % slots.length;
    await Promise.all([
      // A server lets its requests finish before it stops its node. The others go on sending it theirs.
      add((step + 2) % slots.length, checkout),
      cluster.calm(leaving).then(() => cluster.stop(leaving)),
    ]);
  }
  assert.deepEqual(await cluster.settle(), []);
  return await cluster.audit(old);
}

function check(history: History): void {
  const { log } = history, runs = runsOf(history, []);
  assert.deepEqual(log.of("failure"), []);
  assert.deepEqual(alarms.flatMap((type) => log.events(type)), []);
  // `send` gives up after 10 s, which a loaded machine can take.
  const dropped = log.events("message_dropped").filter(({ event }) =>
    event.reason !== "timeout"
  );
  assert.deepEqual(dropped, []);
  assert.deepEqual([
    ...checkEvents(history),
    ...checkTransfers(history),
    ...checkSubscribers(history),
    ...checkRepeats(runs),
  ], []);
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
