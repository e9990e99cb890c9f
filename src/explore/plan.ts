/**
 * The faults of a run, and the order in which to try them.
 *
 * @module
 */
import type { Random } from "../ports/world.ts";
import type { FaultKind } from "./types.ts";

/** A moment at which a fault can strike. */
export interface Step {
  /** Such as `after call bank #2`. Unlike a time, it keeps its meaning if an earlier fault is removed. */
  readonly name: string;
  /** The name without its count. */
  readonly label: string;
  readonly atMs: number;
  /** The number of the node that takes the step. */
  readonly node: number;
  readonly kinds: readonly FaultKind[];
}

export interface Fault {
  readonly kind: FaultKind;
  /** `this` is the node that takes the step. */
  readonly victim: "this" | "all" | `n${number}`;
  readonly ms: number;
  readonly step: string;
}

export interface Plan {
  readonly seed: number;
  readonly faults: readonly Fault[];
}

export function faultsAt(step: Step, nodes: number, ms: number): Fault[] {
  const others = Array.from({ length: nodes }, (_, at) => `n${at + 1}` as const)
    .toSpliced(step.node - 1, 1);
  const all = nodes > 1 ? ["all" as const] : [];
  const further: Partial<Record<FaultKind, Fault["victim"][]>> = {
    kill: [...others, ...all],
    redeploy: others,
    partition: nodes > 2 ? others : [],
    outage: all,
  };
  return step.kinds.flatMap((kind) =>
    ["this" as const, ...further[kind] ?? []]
      .map((victim) => ({ kind, victim, ms, step: step.name }))
  );
}

/** Prefers the faults that are least like earlier ones, so that a frequent step doesn't use up the runs. */
export class Chooser {
  readonly #tries = new Map<string, number>();
  readonly #random: Random;

  constructor(random: Random) {
    this.#random = random;
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random.next() * items.length)]!;
  }

  /** Removes one of `lists`, by its last fault. Faults of the step's own node have a head start. */
  take(lists: Fault[][]): Fault[] {
    const likenessOf = ({ kind, victim, step }: Fault): string =>
      `${kind} ${victim} ${step}`.replace(/\/\S+|\d+/g, "");
    const triesOf = (fault: Fault): number =>
      this.#tries.get(likenessOf(fault)) ??
        Number(fault.victim.startsWith("n"));
    const byTries = Map.groupBy(lists, (list) => triesOf(list.at(-1)!));
    const tries = Math.min(...byTries.keys());
    const list = this.pick(byTries.get(tries)!);
    this.#tries.set(likenessOf(list.at(-1)!), tries + 1);
    return lists.splice(lists.indexOf(list), 1)[0]!;
  }
}

export function textOfPlan({ seed, faults }: Plan): string {
  const texts = faults.map((it) =>
    `${it.kind} ${it.victim} ${it.ms}ms ${it.step}`
  );
  return [`seed ${seed}`, ...texts].join("; ");
}

export function planOfText(text: string): Plan {
  const faults = [
    ...text.matchAll(
      /; (kill|redeploy|pause|partition|outage|drop|delay) (this|all|n\d+) ([\d.]+)ms (.+? #\d+)(?=;|$)/g,
    ),
  ]
    .map(([, kind, victim, ms, step]) =>
      ({ kind, victim, ms: Number(ms), step }) as Fault
    );
  const plan = { seed: parseFloat(text.slice("seed ".length)), faults };
  if (textOfPlan(plan) === text) return plan;
  throw new TypeError(`Cannot replay "${text}". Copy the text from the error`);
}
