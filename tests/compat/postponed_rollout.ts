/**
 * Replaces three hosts of a durable type one by one, under load. The new machine has `postpone`, and the one on the earlier
 * release ignores what arrives while it saves.
 *
 * Each event that was enqueued or answered is handled once, unless the earlier machine has ignored it. An upgrade refuses no
 * `ask`. A rollback may, because the earlier release can't read an actor whose events wait.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  Cluster,
  type RealDatabase,
  type Release,
  today,
  upTo,
} from "../postpone/cluster.ts";
import { desk, type DeskEvent } from "../postpone/trial/desk.ts";
import { answerOf, pick } from "../postpone/trial/setting.ts";

export type Direction = "upgrade" | "rollback";

const keys = upTo(12).map(String);

export async function playRollout(
  seed: number,
  direction: Direction,
  earlier: Release,
  database?: RealDatabase,
): Promise<void> {
  const settings = { drain_ms: 2_000 };
  await using cluster = new Cluster("durable", { seed, database, settings });
  const random = cluster.sim.random.fork("rollout"),
    ignored = new Set<number>();
  const options = {
    work: () => cluster.sleep(400),
    isWild: false,
    isLarge: false,
  };
  const instead = {
    guard: ({ event }: { event: DeskEvent }) => !ignored.add(event.n),
  };
  const start = (release: Release) => {
    const machine = desk(release === today ? options : { ...options, instead });
    return cluster.startHost(machine, {}, release);
  };
  const [from, to] = direction === "upgrade"
    ? [earlier, today]
    : [today, earlier];
  const hosts = [await start(from), await start(from), await start(from)];
  const caller = await cluster.start();

  const outcomes = new Map<number, string | undefined>();
  let isOver = false;
  const traffic = () => {
    const actor = cluster.actorAt(caller, pick(random, keys));
    for (const isAsk of [true, false, true]) {
      const event = { type: "deposit", n: outcomes.size + 1 };
      const outcome = isAsk
        ? answerOf(event.n, actor.ask(event, { timeoutMs: 30_000 }))
        : actor.enqueue(event).then(() => "stored", String);
      outcomes.set(event.n, undefined);
      outcome.then((it) => outcomes.set(event.n, it));
    }
    if (!isOver) cluster.sleep(200).then(traffic);
  };
  traffic();
  for (const at of hosts.keys()) {
    const leaving = hosts[at]!;
    hosts[at] = await start(to);
    await cluster.stop(leaving);
  }
  isOver = true;
  await cluster.advance(40_000);
  if (direction === "rollback") {
    // What the earlier release has refused must still be there.
    await start(today);
    for (const host of hosts) await cluster.stop(host);
    await cluster.advance(120_000);
  }

  const handled: number[] = [];
  for (const key of keys) {
    handled.push(
      ...(await cluster.contextOf(cluster.actorAt(caller, key))).log,
    );
  }
  assert.equal(
    new Set(handled).size,
    handled.length,
    "an event was handled twice",
  );
  assert(
    ignored.size > 0 && handled.length > 0,
    "both machines must have had events",
  );
  // The caller of an ask that already waits gets no answer from the earlier release.
  const failures = direction === "rollback" ? ["refused", "timeout"] : [];
  for (const [n, outcome] of outcomes) {
    const isHandled = handled.includes(n);
    const allowed = isHandled
      ? ["reply", "stored"]
      : ignored.has(n)
      ? ["unhandled", "stored"]
      : [];
    assert(
      [...allowed, ...failures].includes(outcome!),
      `${n} got ${outcome}, and was ${isHandled ? "handled" : "not handled"}`,
    );
  }
}
