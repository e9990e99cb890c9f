/**
 * Offers one actor more asks than it can answer, at random times, and measures how it copes.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers, postpone, reply } from "rookery";
import { assign, createMachine } from "xstate";
import {
  isFullRun,
  sampleOf,
  scenario,
  someOf,
} from "../support/sim_scenario.ts";
import { addressOf, type Cluster, outcomeOf, startCluster } from "./cluster.ts";
import { pagesOf, type PagesOptions } from "./pages.ts";

export interface Rush extends PagesOptions {
  /** Pages are clients of `serve` on another node. */
  readonly via: "remote" | "local" | "page";
  /**
   * `work` awaits 100 ms. `cpu` computes for 20 ms, during which its host runs no timer and reads no socket. `limited` goes to a
   * machine that takes 50 asks in each second, and postpones the others.
   */
  readonly load: "work" | "cpu" | "limited";
  /** Replaces the time of a step. */
  readonly stepMs?: number;
  /** The part of the steps that are slow. The others take a tenth of the mean. */
  readonly slowShare?: number;
  /** If given, each ask has a random timeout between these, instead of 3 s. */
  readonly timeoutsMs?: readonly [number, number];
  /** Each ask goes to a random one of so many keys. Default: 1. */
  readonly keys?: number;
  /** The number of calling nodes. Default: 1. */
  readonly nodes?: number;
  /** The rate of asks, as a multiple of what the actor can do. */
  readonly factor: number;
  /** Whether each caller has an id, and tries three times. */
  readonly hasIds: boolean;
  /** The longest delay of the network. */
  readonly delayMs?: number;
}

export interface Figures {
  /** Answers in time during the second half of the rush, in percent of what the actor can do. */
  readonly goodput: number;
  /** Effects whose caller never got an answer. */
  readonly late: number;
  /** The median time until a refusal, in that half. */
  readonly busyMs: number;
  /** The percentage of the asks made in that half that time out. */
  readonly timeouts: number;
  /** From the end of the rush until a new ask is answered. */
  readonly recoveryMs: number;
  /** The slowest ask to another actor on the same node, in that half. */
  readonly coldMs: number;
  /** The 90th percentile of those asks. */
  readonly usualColdMs: number;
}

const timeoutMs = 3_000;
const stepsMs = { work: 100, cpu: 20, limited: 20 };

export function nameOf(rush: Rush): string {
  const { load, via, kind, factor, hasIds, batches, delayMs } = rush;
  return `${load} ${via} ${kind} x${factor}${hasIds ? " ids" : ""}` +
    `${rush.pages ? ` ${rush.pages} pages` : ""}${
      rush.socket ? " socket" : ""
    }` +
    `${batches === false ? " unbatched" : ""}${delayMs ? " far" : ""}` +
    (["stepMs", "slowShare", "timeoutsMs", "keys", "nodes"] as const)
      .map((name) => name in rush ? ` ${name}=${rush[name]}` : "").join("");
}

/** The mean time of a step, and that of a slow and of a quick one. */
function stepsOf({ load, stepMs = stepsMs[load], slowShare }: Rush) {
  const quickMs = slowShare ? stepMs / 10 : stepMs;
  const slowMs = quickMs + (stepMs - quickMs) / (slowShare ?? 1);
  return { stepMs, quickMs, slowMs };
}

/** Registers a test for one cheap rush each of three groups, or in a full run for all rushes. */
export function testRushes(groups: Record<string, readonly Rush[]>): void {
  const isCheap = (
    { via, factor, hasIds, nodes, keys = 1, kind, load }: Rush,
  ) =>
    !nodes && keys <= 100 && !(kind === "durable" && load === "limited") &&
    (via !== "page" || factor === 2 && !hasIds);
  for (const [name, all] of sampleOf("rushes", Object.entries(groups), 3)) {
    const rushes = isFullRun ? all : all.filter(isCheap);
    for (const rush of someOf(`overload: ${name}`, rushes)) {
      scenario(
        `an overloaded actor goes on answering: ${nameOf(rush)}`,
        (seed) => checkRush(rush, seed),
        { count: 1 },
      );
    }
  }
}

/** Runs a rush, and asserts the targets. */
async function checkRush(rush: Rush, seed: number): Promise<void> {
  const figures = await runRush(rush, seed), shown = JSON.stringify(figures);
  const { slowMs } = stepsOf(rush);
  // Slow steps follow each other by chance, and leave the actor idle between them.
  const unevenMs = rush.slowShare ? slowMs : 0;
  // Each connection has a turn in each round, and an ask may wait for two rounds.
  const roundsMs = 250 + 2 * slowMs * (rush.nodes ?? 0);
  const coldMsMax = Math.max(750, roundsMs) + slowMs + unevenMs +
    2 * (rush.delayMs ?? 0);
  assert(figures.goodput >= (unevenMs ? 85 : 90), `Too few answers: ${shown}`);
  // A page retries during the first half of its timeout, and its last attempt may be refused only at its turn.
  const busyMsMax = timeoutMs / 2 + (rush.via === "page" ? 750 : 0);
  assert(figures.busyMs < busyMsMax, `Late refusals: ${shown}`);
  assert(figures.timeouts <= 2, `Timeouts instead of busy: ${shown}`);
  assert(figures.recoveryMs <= 1_200 + 3 * unevenMs, `Slow recovery: ${shown}`);
  // Now and then, four or five slow steps come before the same ask.
  assert(
    figures.usualColdMs <= coldMsMax &&
      figures.coldMs <= coldMsMax + 3 * unevenMs,
    `Another actor waits: ${shown}`,
  );
}

/** Also asserts that no refused ask is processed, that none is processed twice, and that first attempts keep their order. */
export async function runRush(rush: Rush, seed: number): Promise<Figures> {
  const { kind, via, load, factor, hasIds, delayMs = 0, keys = 1 } = rush;
  const cluster = await startCluster({
    seed,
    delayMs,
    isLocal: via === "local",
  });
  const { sim, now, sleep, chance } = cluster;
  const { stepMs, quickMs, slowMs } = stepsOf(rush);
  // A short rush has so few of these slow steps that chance would decide the goodput.
  const rushMs = slowMs > 500 ? 160_000 : 20_000;
  const names = Array.from({ length: keys }, (_, n) => `hot${n || ""}`);
  const effectsByKey = names.map((): number[] => []);
  const logic = (load === "limited" ? limiterOf : shopOf)(
    cluster,
    effectsByKey,
  );
  const [cold, ...owns] = await cluster.run(kind, logic, ["cold", ...names]);
  const own = owns[0],
    hot = via === "page" ? pagesOf(cluster, rush, seed) : owns;
  for (let n = 1; n < (rush.nodes ?? 1); n++) {
    const node = await cluster.startFront(`10.0.1.${n}`);
    hot.push(node.actor(...addressOf(kind, "hot")));
    await sim.settle(hot[n].snapshot());
  }

  const startMs = now(), endMs = startMs + rushMs;
  const counts = () => now() > endMs - rushMs / 2 && now() <= endMs;
  const answered = new Set<number>(), refused = new Set<number>();
  const retried = new Set<number>(), busyMs: number[] = [];
  const coldsMs: number[] = [];
  let good = 0, recoveryMs = Infinity, calls = 0;
  let attempts = 0, timeouts = 0;
  /** The index in `hot` of each call. */
  const handles: number[] = [];
  const call = async (n: number) => {
    const at = handles[n] = keys > 1
      ? Math.floor(chance() * keys)
      : n % hot.length;
    const ms = rush.slowShare && chance() < rush.slowShare ? slowMs : quickMs;
    const event = { type: load, n, ms, key: at % keys };
    const [least, most] = rush.timeoutsMs ?? [timeoutMs, timeoutMs];
    let isOnlyBusy = true;
    for (let attempt = 0; attempt < (hasIds ? 3 : 1); attempt++) {
      if (attempt > 0) {
        retried.add(n);
        await sleep(100 + 400 * chance());
        // A caller who would come back after the rush has lost interest.
        if (now() > endMs) break;
      }
      const sentMs = now(), isCounted = counts();
      const options = {
        timeoutMs: least +
          (most - least && Math.round((most - least) * chance())),
        ...hasIds && { id: `order ${n}` },
      };
      const outcome = await outcomeOf(hot[at].ask(event, options));
      attempts += Number(isCounted);
      timeouts += Number(isCounted && outcome === "timeout");
      if (outcome === "answered") {
        answered.add(n);
        return void (good += counts() ? ms : 0);
      }
      if (outcome !== "busy") isOnlyBusy = false;
      else if (counts()) busyMs.push(now() - sentMs);
    }
    if (isOnlyBusy) refused.add(n);
  };
  const look = (handle: any, timeoutMs: number) =>
    outcomeOf(handle.ask({ type: "look" }, { timeoutMs }));
  for (let ms = 0; ms < rushMs; ms += -Math.log(chance()) * stepMs / factor) {
    sim.clock.setTimeout(() => void call(calls++), ms);
  }
  const colds: Promise<string>[] = [];
  for (let ms = rushMs / 2; ms < rushMs; ms += 250) {
    const note = () => coldsMs.push(Math.round(now() - startMs - ms));
    colds.push(sleep(ms).then(() => look(cold, 200_000)).finally(note));
  }
  await sim.advanceAsync(rushMs);
  while (recoveryMs === Infinity && now() < endMs + 120_000) {
    void look(own, timeoutMs).then((outcome) => {
      if (outcome !== "answered") return;
      recoveryMs = Math.min(recoveryMs, now() - endMs);
    });
    await sim.advanceAsync(now() < endMs + 5_000 ? 250 : 1_000);
  }
  await sim.advanceAsync(2 * timeoutMs);
  const snapshots = await sim.settle<any>(Promise.all(
    owns.slice(0, keys).map((it) => it.snapshot({ timeoutMs: 200_000 })),
  ));
  // Leaves out the steps that were undone at the end.
  const effects = effectsByKey.flatMap((all, key) =>
    load === "work" ? all : all.slice(0, snapshots[key].context.sold)
  );

  const coldOutcomes = new Set(await sim.settle(Promise.all(colds)));
  assert.deepEqual(coldOutcomes, new Set(["answered"]));
  assert.deepEqual(effects.filter((n) => refused.has(n)), [], "busy, but run");
  assert.equal(new Set(effects).size, effects.length, "processed twice");
  const firsts = effects.filter((n) => !retried.has(n));
  for (const ns of Map.groupBy(firsts, (n) => handles[n]).values()) {
    assert.deepEqual(ns, ns.toSorted((a, b) => a - b), "out of order");
  }
  coldsMs.sort((a, b) => b - a);
  return {
    goodput: Math.round(100 * good / (rushMs / 2)),
    late: effects.filter((n) => !answered.has(n)).length,
    busyMs: Math.round(busyMs.sort((a, b) => a - b)[busyMs.length >> 1]!),
    timeouts: Math.round(100 * timeouts / attempts),
    recoveryMs: Math.round(recoveryMs),
    coldMs: coldsMs[0]!,
    usualColdMs: coldsMs[Math.floor(coldsMs.length / 10)]!,
  };
}

interface Order {
  readonly n: number;
  readonly ms: number;
  readonly key: number;
}

function shopOf({ compute, sleep }: Cluster, effects: number[][]) {
  return fromHandlers({
    context: { sold: 0 },
    handlers: {
      look: () => 0,
      // A durable actor may undo a step, so this notes its effect under the number that it stores.
      cpu({ context }, { n, ms, key }: Order) {
        compute(ms);
        effects[key]![context.sold] = n;
        return ++context.sold;
      },
    },
    work: {
      async work({ context, step }, { n, ms, key }: Order) {
        await step("charge", () => sleep(ms));
        effects[key]!.push(n);
        return ++context.sold;
      },
    },
  });
}

function limiterOf(_: Cluster, effects: number[][]) {
  const sell = assign(({ context: { sold, left }, event }: any) => {
    effects[event.key]![sold] = event.n;
    return { sold: sold + 1, left: left - 1 };
  });
  const answer = (reply as any)(() => 0);
  return createMachine({
    context: { sold: 0, left: 50 },
    initial: "second",
    states: {
      second: {
        entry: assign({ left: 50 }),
        after: { 1_000: { target: "second", reenter: true } },
      },
    },
    on: {
      look: { actions: answer },
      limited: [{
        guard: ({ context }: any) => context.left > 0,
        actions: [sell, answer],
      }, postpone],
    },
  } as any);
}
