/**
 * Offers one actor more asks than it can answer, at random times, and measures how it copes.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { type Cluster, outcomeOf, startCluster } from "./cluster.ts";
import { pagesOf, type PagesOptions } from "./pages.ts";

export interface Rush extends PagesOptions {
  /** Pages are clients of `serve` on another node. */
  readonly via: "remote" | "local" | "page";
  /** `work` awaits 100 ms. `cpu` computes for 20 ms, during which its host runs no timer and reads no socket. */
  readonly load: "work" | "cpu";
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
  /** From the end of the rush until a new ask is answered. */
  readonly recoveryMs: number;
  /** The slowest ask to another actor on the same node, in that half. */
  readonly coldMs: number;
}

const timeoutMs = 3_000, rushMs = 20_000, stepsMs = { work: 100, cpu: 20 };

export function nameOf(rush: Rush): string {
  const { load, via, kind, factor, hasIds, batches, delayMs } = rush;
  return `${load} ${via} ${kind} x${factor}${hasIds ? " ids" : ""}` +
    `${rush.pages ? ` ${rush.pages} pages` : ""}${
      rush.socket ? " socket" : ""
    }` +
    `${batches === false ? " unbatched" : ""}${delayMs ? " far" : ""}`;
}

/** Runs a rush, and asserts the targets. */
export async function checkRush(rush: Rush, seed: number): Promise<void> {
  const figures = await runRush(rush, seed), shown = JSON.stringify(figures);
  const coldMsMax = 750 + stepsMs[rush.load] + 2 * (rush.delayMs ?? 0);
  assert(figures.goodput >= 90, `Too few answers: ${shown}`);
  // A page retries during the first half of its timeout, and its last attempt may be refused only at its turn.
  const busyMsMax = timeoutMs / 2 + (rush.via === "page" ? 750 : 0);
  assert(figures.busyMs < busyMsMax, `Late refusals: ${shown}`);
  assert(figures.recoveryMs <= 1_200, `Slow recovery: ${shown}`);
  assert(figures.coldMs <= coldMsMax, `Another actor waits: ${shown}`);
}

/** Also asserts that no refused ask is processed, that none is processed twice, and that first attempts keep their order. */
export async function runRush(rush: Rush, seed: number): Promise<Figures> {
  const { kind, via, load, factor, hasIds, delayMs = 0 } = rush;
  const cluster = await startCluster({
    seed,
    delayMs,
    isLocal: via === "local",
  });
  const { sim, now, sleep, chance, effects } = cluster, stepMs = stepsMs[load];
  const [own, cold] = await cluster.run(kind, shopOf(cluster), ["hot", "cold"]);
  const hot = via === "page" ? pagesOf(cluster, rush, seed) : [own];

  const startMs = now(), endMs = startMs + rushMs;
  const counts = () => now() > endMs - rushMs / 2 && now() <= endMs;
  const answered = new Set<number>(), refused = new Set<number>();
  const retried = new Set<number>(), busyMs: number[] = [];
  let good = 0, coldMs = 0, recoveryMs = Infinity, calls = 0;
  const call = async (n: number) => {
    let isOnlyBusy = true;
    for (let attempt = 0; attempt < (hasIds ? 3 : 1); attempt++) {
      if (attempt > 0) {
        retried.add(n);
        await sleep(100 + 400 * chance());
        // A caller who would come back after the rush has lost interest.
        if (now() > endMs) break;
      }
      const sentMs = now();
      const options = { timeoutMs, ...hasIds && { id: `order ${n}` } };
      const outcome = await outcomeOf(
        hot[n % hot.length].ask({ type: load, n }, options),
      );
      if (outcome === "answered") {
        answered.add(n);
        return void (good += Number(counts()));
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
    const note = () => coldMs = Math.max(coldMs, now() - startMs - ms);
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
  const { context } = await sim.settle<any>(
    own.snapshot({ timeoutMs: 200_000 }),
  );
  // Leaves out the steps that were undone at the end.
  if (load === "cpu") effects.length = context.sold;

  const coldOutcomes = new Set(await sim.settle(Promise.all(colds)));
  assert.deepEqual(coldOutcomes, new Set(["answered"]));
  assert.deepEqual(effects.filter((n) => refused.has(n)), [], "busy, but run");
  assert.equal(new Set(effects).size, effects.length, "processed twice");
  const firsts = effects.filter((n) => !retried.has(n));
  for (const ns of Map.groupBy(firsts, (n) => n % hot.length).values()) {
    assert.deepEqual(ns, ns.toSorted((a, b) => a - b), "out of order");
  }
  return {
    goodput: Math.round(100 * good * stepMs / (rushMs / 2)),
    late: effects.filter((n) => !answered.has(n)).length,
    busyMs: Math.round(busyMs.sort((a, b) => a - b)[busyMs.length >> 1]!),
    recoveryMs: Math.round(recoveryMs),
    coldMs: Math.round(coldMs),
  };
}

function shopOf({ compute, sleep, effects }: Cluster) {
  return fromHandlers({
    context: { sold: 0 },
    handlers: {
      look: () => 0,
      // A durable actor may undo a step, so this notes its effect under the number that it stores.
      cpu({ context }, { n }: { n: number }) {
        compute(stepsMs.cpu);
        effects[context.sold] = n;
        return ++context.sold;
      },
    },
    work: {
      async work({ context, step }, { n }: { n: number }) {
        await step("charge", () => sleep(stepsMs.work));
        effects.push(n);
        return ++context.sold;
      },
    },
  });
}
