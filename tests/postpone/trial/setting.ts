/**
 * What a seed chooses for both parts of the trial, and how they read the answer of an `ask`.
 *
 * @module
 */
import { SeededRandom } from "rookery/sim";
import {
  delayBy,
  hidingWriters,
  intercepted,
} from "../../support/store_link.ts";
import { Cluster, type Kind, type RealDatabase } from "../cluster.ts";

/** The longest delay between two nodes, and between a node and its store, if the links are slow. */
export const delayMsMax = 20;

export interface Setting {
  readonly cluster: Cluster;
  readonly random: SeededRandom;
  readonly isWild: boolean;
  /** Whether the context and the events are large. */
  readonly isLarge: boolean;
  /** Undefined stands for the default. */
  readonly postponedMax: number | undefined;
  /** The options of `spawn` or `host`. */
  readonly options: object;
}

export function settingOf(
  seed: number,
  kind: Kind,
  database?: RealDatabase,
): Setting {
  const random = new SeededRandom(seed).fork(`trial ${kind}`);
  const isSlow = random.next() < 0.4, delays = random.fork("store");
  const cluster = new Cluster(kind, {
    seed,
    database,
    settings: { drain_ms: 1_000 },
    link: (store, { clock }) =>
      isSlow
        ? hidingWriters(intercepted(
          store,
          (call) => delayBy(clock, delays.next() * delayMsMax)(call),
        ))
        : store,
  });
  if (isSlow) cluster.sim.network.setConditions({ delayMsMax });
  const postponedMax = pick(random, [3, 8, undefined, undefined]);
  return {
    cluster,
    random,
    isWild: random.next() < 0.4,
    isLarge: random.next() < 0.25,
    postponedMax,
    options: {
      ...postponedMax && { postponedMax },
      ...kind === "named" && { intensity: { restarts: 1_000, withinMs: 1 } },
    },
  };
}

export function pick<Item>(random: SeededRandom, items: readonly Item[]): Item {
  return items[Math.floor(random.next() * items.length)]!;
}

/**
 * Names the answer to the `ask` of the event `n`, as the model does. A snapshot is `later snapshot` if it shows further
 * steps.
 */
// deno-lint-ignore no-explicit-any
export function answerOf(n: number, asked: Promise<any>): Promise<string> {
  return asked.then((value) => {
    if (value === n) return "reply";
    const log: number[] = value?.context?.log ?? [];
    if (log.at(-1) === n) return "snapshot";
    return log.includes(n)
      ? "later snapshot"
      : `wrong answer ${JSON.stringify(value?.context?.log ?? value)}`;
  }, (error) => {
    if (/broken/.test(error.message)) return "threw";
    if (error.message === "declined") return "declined";
    if (/newer version/.test(error.message)) return "refused";
    if (error.name === "AbortError") return "aborted";
    return error.code === "exit" ? "ended" : error.code ?? String(error);
  });
}
