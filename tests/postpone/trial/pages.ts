/**
 * The part of the trial in which pages call, while their connections break and the actor moves. Requests wait at the machine,
 * in a child, and for timers that are due at the same time.
 *
 * Each patient caller gets its own answer. An event counts once if it was answered, at most once if its caller gave up, and
 * never if it was refused. Timers that are due together fire once each, in the order in which they were set.
 *
 * @module
 */
import assert from "node:assert/strict";
import { postpone, reply } from "rookery";
import { SeededRandom } from "rookery/sim";
import { type AnyStateMachine, forwardTo, raise, sendParent } from "xstate";
import { Cluster, type Kind } from "../cluster.ts";
import { answer, change, logs, machineOf, type Step } from "../machines.ts";
import { Site, ways } from "../pages.ts";
import { pick } from "./setting.ts";

interface Call {
  readonly type: string;
  readonly n: number;
  readonly isPatient: boolean;
  outcome?: string;
}

/** What the log has once an event of this type has had all its effects. */
const entries: Record<string, readonly string[]> = {
  buy: ["bought"],
  order: ["forwarded", "delivered"],
  call: ["called", "tick", "tock"],
  crash: [],
};

function ledger(cluster: Cluster): AnyStateMachine {
  const note = (entry: string) => logs(({ event }) => `${entry} ${event.n}`);
  const about = (type: string) =>
    (({ event }: Step) => ({ type, n: event.n })) as never;
  const own = (({ event }: Step) => `answer ${event.n}`) as never;
  const clerk = machineOf({
    initial: "idle",
    states: {
      idle: {
        on: {
          order: {
            target: "resting",
            actions: [sendParent(about("delivered")), reply(own)],
          },
        },
      },
      resting: { after: { 100: "idle" }, on: { order: postpone } },
    },
  });
  const keep = change(({ context, event }) => ({
    callers: { ...context.callers, [event.n]: event.reply },
  }));
  const to = (({ context, event }: Step) => context.callers[event.n]) as never;
  const timers = ["tick", "tock"].map((type) =>
    raise(about(type), { delay: 500 })
  );
  const refuse = answer(() => assert.fail("declined"));
  const on = { buy: postpone, crash: postpone, tick: postpone, tock: postpone };
  return machineOf(
    {
      context: { log: [], callers: {} },
      invoke: { id: "clerk", src: "clerk" },
      initial: "idle",
      on: {
        order: { actions: [note("forwarded"), forwardTo("clerk")] },
        delivered: { actions: note("delivered") },
        call: { actions: [note("called"), keep, ...timers] },
      },
      states: {
        idle: {
          on: {
            buy: { target: "busy", actions: [note("bought"), reply(own)] },
            crash: { target: "busy", actions: [note("refused"), refuse] },
            tick: { target: "cooling", actions: note("tick") },
            tock: { actions: [note("tock"), reply(own, { to })] },
          },
        },
        busy: { invoke: { src: "work", onDone: "idle" }, on },
        cooling: { after: { 50: "idle" }, on },
      },
    },
    { clerk, work: cluster.work(120) },
  );
}

export async function playPages(seed: number, kind: Kind): Promise<void> {
  const random = new SeededRandom(seed).fork(`pages ${kind}`);
  await using cluster = new Cluster(kind, {
    seed,
    settings: { drain_ms: 1_000 },
  });
  const site = new Site(cluster, pick(random, ways)), machine = ledger(cluster);
  const calls: Call[] = [];
  await site.start({}, {}, machine);
  try {
    const pages = [await site.page(), await site.page()];
    const movesAt = kind === "named" ? -1 : Math.floor(random.next() * 12);
    const next = movesAt >= 0 && await cluster.start();
    for (let round = 0; round < 10; round++) {
      for (let left = random.next() * 5; left > 0; left--) {
        const type = pick(random, Object.keys(entries)), n = calls.length + 1;
        const call: Call = { type, n, isPatient: random.next() < 0.8 };
        const timeoutMs = call.isPatient
          ? 100_000
          : Math.ceil(random.next() * 600);
        calls.push(call);
        pick(random, pages).actor.ask({ type, n }, { timeoutMs }).then(
          (value: string) => call.outcome = value,
          ({ code }: { code: string }) => call.outcome = code,
        );
      }
      await cluster.advance(random.next() * 400);
      // A named actor has no ids, so a page can't repeat what a broken connection has cut off.
      if (kind !== "named" && random.next() < 0.2) site.reroute(0);
      if (round !== movesAt || !next) continue;
      cluster.host(next, machine);
      await cluster.advance(100);
      await cluster.stop(site.host);
    }
    await cluster.advance(60_000);
  } finally {
    site.close();
  }
  const log: string[] = (await cluster.contextOf(site.own)).log;
  for (const { type, n, isPatient, outcome } of calls) {
    const found = log.filter((entry) => entry.endsWith(` ${n}`));
    const story =
      `${site.way}: ${type} ${n} got ${outcome}, and logged [${found}]`;
    if (!isPatient && outcome === "busy") {
      assert.deepEqual(found, [], story);
      continue;
    }
    const hasLeft = !isPatient && outcome === "timeout";
    if (!hasLeft) {
      assert.equal(
        outcome,
        type === "crash" ? "refused" : `answer ${n}`,
        story,
      );
    }
    if (hasLeft && found.length === 0) continue;
    assert.deepEqual(
      found,
      entries[type]!.map((entry) => `${entry} ${n}`),
      story,
    );
  }
}
