/**
 * What can go wrong, and the order in which it does.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { PostgresServer } from "../support/postgres.ts";
import { type Cluster, slots } from "./cluster.ts";
import type { Database } from "./database.ts";
import type { Link, LinkFault } from "./link.ts";
import type { Random } from "./random.ts";

export interface Fault {
  readonly kind: string;
  /** The replica that it was aimed at. Some kinds affect all. */
  readonly replica: string;
  readonly fromMs: number;
  readonly toMs: number;
}

/** By name. Each gets the slot of a replica and a duration, and resolves when the fault is over. */
export type FaultKinds = Record<
  string,
  (slot: number, ms: number) => Promise<unknown>
>;

export function processFaults(
  cluster: Cluster,
  isConnected: boolean,
): FaultKinds {
  return {
    async kill(slot) {
      await cluster.kill(slot);
      // Its successor must not be the one that continues its work.
      await sleep(isConnected ? 2_500 : 4_500);
      await cluster.start(slot);
    },
    async pause(slot, ms) {
      const { process } = cluster.at(slot);
      process.kill("SIGSTOP");
      await sleep(ms);
      process.kill("SIGCONT");
    },
    async stop(slot) {
      await cluster.stop(slot);
      await cluster.start(slot);
    },
  };
}

export function postgresFaults(
  server: PostgresServer,
  { query }: Database,
  links: readonly Link[],
): FaultKinds {
  const onAll = (fault: LinkFault, ms: number): Promise<unknown> =>
    Promise.all(links.map((link) => link.suffer(fault, ms)));
  // Faults that use the server take turns, since one would make the statements of another fail.
  let latest: Promise<unknown> = Promise.resolve();
  const alone = (fault: () => Promise<unknown>): Promise<unknown> =>
    latest = latest.then(fault);
  return {
    cut: (slot, ms) => links[slot]!.suffer("cut", ms),
    cut_all: (_, ms) => onAll("cut", ms),
    // A hole lasts until the replicas have given up the statements in it, after 10 s.
    hole: (slot, ms) =>
      links[slot]!.suffer("hole", ms).then(() => sleep(7_000)),
    hole_all: (_, ms) => Promise.all([onAll("hole", ms), sleep(11_000)]),
    lose: (_, ms) => onAll("lose", ms / 2 + 1_000),
    async slow(slot, ms) {
      links[slot]!.delayMs += 300;
      await sleep(ms / 2 + 1_000);
      links[slot]!.delayMs -= 300;
    },
    terminate: () =>
      alone(async () => {
        for (let round = 0; round < 5; round++) {
          await query(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
            WHERE pid <> pg_backend_pid() AND datname = current_database()`);
          await sleep(400);
        }
      }),
    lock: (_, ms) =>
      alone(() =>
        query(
          `BEGIN; LOCK durable_actor; SELECT pg_sleep(${
            Math.min(ms, 7_000) / 1_000
          }); COMMIT`,
        )
      ),
    long_transaction: (_, ms) =>
      alone(() =>
        query(
          `BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT pg_current_xact_id(), pg_sleep(${
            ms / 500
          }); COMMIT`,
        )
      ),
    crash: () => alone(() => server.stop().then(() => server.resume())),
  };
}

/** Causes faults until `endMs`, `atOnce` at a time. Every kind occurs once before any occurs again. */
export async function causeFaults(
  kinds: FaultKinds,
  cluster: Cluster,
  random: Random,
  endMs: number,
  atOnce: number,
): Promise<Fault[]> {
  const faults: Fault[] = [], left: string[] = [];
  const between = (min: number, max: number): number =>
    min + random.int(max - min);
  while (Date.now() < endMs) {
    const first = random.int(slots.length);
    await Promise.all(Array.from({ length: atOnce }, async (_, index) => {
      if (left.length === 0) left.push(...Object.keys(kinds));
      const kind = left.splice(random.int(left.length), 1)[0]!;
      const slot = (first + index) % slots.length, ms = between(1_000, 9_000);
      await sleep(index * between(0, 2_000));
      const replica = cluster.at(slot).name, fromMs = Date.now();
      await kinds[kind]!(slot, ms);
      faults.push({ kind, replica, fromMs, toMs: Date.now() });
    }));
    await sleep(between(1_500, 3_000));
  }
  return faults.sort((a, b) => a.fromMs - b.fromMs);
}

/** The rules that the checks must report as broken after {@linkcode sabotage}. */
export const sabotaged: readonly string[] = [
  "stored",
  "once",
  "enqueue",
  "schedule",
  "lease",
  "liveness",
];

/** Breaks Rookery's promises behind its back, in PostgreSQL. */
export async function sabotage({ query }: Database): Promise<void> {
  await query(
    `CREATE TABLE earlier AS SELECT * FROM durable_actor WHERE type = 'account';
    CREATE FUNCTION twice() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
      INSERT INTO durable_inbox (recipient, body) VALUES (NEW.recipient, NEW.body); RETURN NULL; END $$`,
  );
  await sleep(4_000);
  // Loses events that were answered.
  await query(
    "UPDATE durable_actor a SET state = earlier.state, seq = a.seq + 1 FROM earlier WHERE a.id = earlier.id",
  );
  // Repeats events.
  await query(`CREATE TRIGGER twice AFTER INSERT ON durable_inbox FOR EACH ROW
    WHEN (pg_trigger_depth() = 0 AND NEW.recipient ~ 'account|clock') EXECUTE FUNCTION twice()`);
  await query("DELETE FROM committed");
  // Unlike a revocation, this wakes none of their actors.
  await query(
    "DELETE FROM durable_lease",
  );
}
