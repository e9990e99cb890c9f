/**
 * A simulated host with one processor, and a node that calls it.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { fromHandlers, type NodeEvent, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { SeededRandom, simulation } from "rookery/sim";
import { slowHost } from "../support/slow_host.ts";

export type Kind = "named" | "memory" | "saved" | "durable";

export const kinds: readonly Kind[] = ["named", "memory", "saved", "durable"];

export interface ClusterOptions {
  readonly seed?: number;
  /** Whether the host calls its own actors. */
  readonly isLocal?: boolean;
  /** The longest delay of the network. */
  readonly delayMs?: number;
}

const stores = {
  memory: { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

/** The caller's date is an hour ahead of the host's. */
export async function startCluster(options: ClusterOptions = {}) {
  const { seed = 1, isLocal = false, delayMs } = options;
  const conditions = delayMs
    ? { delayMsMin: delayMs / 2, delayMsMax: delayMs }
    : {};
  const sim = simulation({ seed, conditions }), random = new SeededRandom(seed);
  const { world, compute } = slowHost(sim, "10.0.0.1", 0, true);
  const frontWorld = sim.host("10.0.0.2");
  frontWorld.clock.aheadMs = 3_600_000;
  const events: NodeEvent[] = [], store = new MemoryStore();
  const start = (more: object, on: typeof world): Promise<any> => {
    const settings = { distribution: { cookie: "test" }, warnings: false };
    return sim.settle(
      startNode({ ...settings, ...more }, on, (it) => void events.push(it)),
    );
  };
  const host = await start({ durable: { store } }, world);
  const front = isLocal ? host : await start({}, frontWorld);
  const sleep = (ms: number) =>
    new Promise<void>((wake) => sim.clock.setTimeout(wake, ms));
  /** The number of each order that has had its effect. */
  const effects: number[] = [];
  return {
    sim,
    host,
    front,
    frontWorld,
    events,
    effects,
    compute,
    sleep,
    now: () => sim.clock.nowMs(),
    /** Starts a further node with the store. */
    startHost: (address: string) =>
      start({ durable: { store } }, sim.host(address)),
    /** Starts a further node without it. */
    startFront: (address: string) => start({}, sim.host(address)),
    /** A random number between 0 and 1, without both. */
    chance: () =>
      (new DataView(random.bytes(4).slice().buffer).getUint32(0) + 0.5) /
      2 ** 32,

    /** The event `work` awaits so long, and `cpu` computes so long. `look` takes no time. */
    shop: (stepMs: number | ((n: number) => number)) => {
      const msOf = typeof stepMs === "number" ? () => stepMs : stepMs;
      return fromHandlers({
        context: { sold: 0 },
        handlers: {
          look: () => 0,
          cpu({ context }, { n }: { n: number }) {
            compute(msOf(n));
            effects.push(n);
            return ++context.sold;
          },
        },
        work: {
          async work({ context, step }, { n }: { n: number }) {
            await step("charge", () => sleep(msOf(n)));
            effects.push(n);
            return ++context.sold;
          },
        },
      });
    },

    /** Runs an actor for each name, or the type `shop` with these keys. Returns the caller's handles once all have answered. */
    async run(kind: Kind, logic: unknown, names = ["hot"], more = {}) {
      if (kind !== "named") {
        host.host("shop", logic, { ...stores[kind], ...more });
      } else for (const name of names) host.spawn(name, logic, more);
      await sim.advanceAsync(3_000);
      const handles: any[] = names.map((name) =>
        front.actor(...addressOf(kind, name))
      );
      await sim.settle(Promise.all(handles.map((each) => each.snapshot())));
      return handles;
    },
  };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;

export function addressOf(kind: Kind, name: string): string[] {
  return kind === "named" ? [name] : ["shop", name];
}

/** Resolves to `answered`, or to the code of the error. */
export function outcomeOf(ask: Promise<unknown>): Promise<string> {
  return ask.then(() => "answered", (error) => error.code ?? String(error));
}

/** How often each outcome occurs. */
export function tally(outcomes: readonly string[]): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const each of outcomes) counts[each] = (counts[each] ?? 0) + 1;
  return counts;
}

/** Makes `count` calls, one each `gapMs`, and resolves to their outcomes. */
export async function paced(
  { sim }: Cluster,
  count: number,
  gapMs: number,
  call: (n: number) => Promise<unknown>,
) {
  const calls: Promise<string>[] = [];
  for (let n = 0; n < count; n++) {
    calls.push(outcomeOf(call(n)));
    if (gapMs > 0) await sim.advanceAsync(gapMs);
  }
  return await sim.settle(Promise.all(calls));
}
