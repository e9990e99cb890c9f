/**
 * Chooses the faults of each run.
 *
 * Three of four runs put an untried fault at a step, including steps that only an earlier fault reaches. The others add a
 * fault to those of an earlier run, with another seed and perhaps a shorter duration. Both prefer the faults that are least
 * like those tried so far, so that a frequent step doesn't use up the runs.
 *
 * @module
 */
import { SeededRandom } from "../sim/random.ts";
import { hitsService } from "./faults.ts";
import type { Options } from "./options.ts";
import { type Fault, type Plan, type Step, victimNamed } from "./plan.ts";
import type { Outcome } from "./run.ts";
import { ticksMin, withoutIds } from "./ticks.ts";
import type { FaultKind } from "./types.ts";

/** With more faults in a run, Rookery could take an actor's work for a crash loop, and delay it. */
const faultsMax = 3;

/** Every run with a multiple of this number is a mix. */
const mixEvery = 4;

/** How many earlier runs are kept for mixes. This limits the memory of a long search. */
const basesMax = 32;

/** The faults of an earlier run, with one more. */
interface Candidate {
  readonly faults: readonly Fault[];
  /** Equal for candidates whose last faults probably have the same effect. */
  readonly likeness: string;
  /** The number of tries with which a less promising likeness begins. */
  readonly handicap: number;
}

type Base = Pick<Outcome, "faults" | "steps" | "nodes">;

export class Search {
  readonly #options: Options;
  readonly #random: SeededRandom;
  /** The runs that mixes extend. The first is the run without faults. */
  readonly #bases: (Base & { readonly path: string })[] = [];
  /** The labels of the steps that have had their candidates, without ids. */
  readonly #known: Set<string>;
  readonly #triesByLikeness = new Map<string, number>();
  #untried: Candidate[];
  #count = 0;

  constructor(calm: Outcome, options: Options) {
    this.#options = options;
    this.#random = new SeededRandom(options.seed);
    this.#known = new Set(calm.steps.map(({ label }) => withoutIds(label)));
    // Each tick is tried at its first occurrence. Mixes reach the later ones.
    const ticks = ticksIn(calm.steps);
    this.#untried = this.#candidates(
      calm,
      calm.steps.filter((step) => !ticks.get(step)),
    );
    this.#keep(calm);
  }

  next(): Plan {
    const { seed, faultMs } = this.#options;
    if (++this.#count % mixEvery !== 0 && this.#untried.length > 0) {
      const chosen = this.#choose(this.#untried);
      this.#untried = this.#untried.filter((it) => it !== chosen);
      return { seed, faults: chosen.faults };
    }
    const base = this.#pick(this.#bases);
    const { faults } = this.#choose(this.#candidates(base, laterSteps(base)));
    const ms = Math.ceil(faultMs / this.#pick([1, 4, 20]));
    return {
      seed: seed + this.#count,
      faults: faults.with(-1, { ...faults.at(-1)!, ms }),
    };
  }

  /** Takes a run that has passed. Code that only a fault reaches, such as a refund, then gets each fault too. */
  learn(run: Outcome): void {
    if (run.faults.length >= faultsMax) return;
    this.#keep(run);
    // With the seed of the search, the steps of a mix might not recur.
    if (run.seed !== this.#options.seed) return;
    const news = laterSteps(run).filter((step) => {
      const label = withoutIds(step.label), isNew = !this.#known.has(label);
      this.#known.add(label);
      return isNew;
    });
    this.#untried = this.#untried.concat(this.#candidates(run, news));
  }

  /** Keeps a run for mixes, unless it has no room for another fault, or a kept one took the same steps. */
  #keep({ faults, steps, nodes }: Outcome): void {
    const path = steps.map(({ name }) => name).sort().join();
    const base = { faults, steps, nodes, path };
    if (this.#bases.some((it) => it.path === path)) return;
    if (this.#candidates(base, laterSteps(base)).length === 0) return;
    if (this.#bases.push(base) > basesMax) this.#bases.splice(1, 1);
  }

  /** Returns each way to add a fault to `run` at one of `steps`. */
  #candidates(run: Base, steps: readonly Step[]): Candidate[] {
    const { faults: wanted, faultMs: ms } = this.#options;
    const ticks = ticksIn(run.steps), sequels = sequelsIn(run.steps);
    return steps.flatMap((step) => {
      const isTick = ticks.has(step);
      const place = isTick ? "tick" : withoutIds(step.label);
      const kinds = step.kinds
        .filter((kind) => wanted?.includes(kind) ?? true)
        .filter((kind) => hitsService(kind) || !sequels.has(step));
      return kinds.flatMap((kind) =>
        victimsOf(kind, step, run.nodes).map((victim): Candidate => {
          const isOther = victim !== "this" && victim !== "all";
          return {
            faults: [...run.faults, { kind, victim, ms, step: step.name }],
            likeness: `${kind} ${isOther ? "other" : victim} ${place}`,
            handicap: Number(isOther) + Number(isTick),
          };
        })
      );
    });
  }

  /** Picks one of the least tried likenesses, and then one of its candidates. */
  #choose(candidates: readonly Candidate[]): Candidate {
    const byTries = Map.groupBy(
      candidates,
      (it) => this.#triesByLikeness.get(it.likeness) ?? it.handicap,
    );
    const tries = Math.min(...byTries.keys());
    const alike = Map.groupBy(byTries.get(tries)!, (it) => it.likeness);
    const chosen = this.#pick(this.#pick([...alike.values()]));
    this.#triesByLikeness.set(chosen.likeness, tries + 1);
    return chosen;
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[Math.floor(this.#random.next() * items.length)]!;
  }
}

/** Returns the steps after the last fault of a run. */
function laterSteps({ steps, faults }: Base): readonly Step[] {
  const last = faults.at(-1)?.step;
  return steps.slice(steps.findIndex(({ name }) => name === last) + 1);
}

function victimsOf(
  kind: FaultKind,
  step: Step,
  nodes: readonly string[],
): string[] {
  const others = nodes.filter((name) => name !== step.node).map(victimNamed);
  const all = others.length > 0 ? ["all"] : [];
  const further: Partial<Record<FaultKind, string[]>> = {
    kill: [...others, ...all],
    redeploy: others,
    // Between two nodes, there is only one partition.
    partition: others.length > 1 ? others : [],
    outage: all,
  };
  return ["this", ...further[kind] ?? []];
}

/** Finds the calls that leave at the instant of their node's previous step. A fault of the node is the same at both steps. */
function sequelsIn(steps: readonly Step[]): Set<Step> {
  return new Set(steps.filter(({ label, atMs, node }, at) => {
    const previous = steps[at - 1];
    return label.startsWith("before") && previous?.atMs === atMs &&
      previous.node === node;
  }));
}

/** Finds the events that an actor handles again and again, and their writes. Maps each to the number of its predecessors. */
function ticksIn(steps: readonly Step[]): Map<Step, number> {
  const latestEvents = new Map<string | undefined, string>();
  const series = Map.groupBy(steps.filter((it) => it.actor), (step) => {
    if (!step.service) latestEvents.set(step.actor, step.label);
    return `${step.label} ${latestEvents.get(step.actor)}`;
  });
  const ticks = new Map<Step, number>();
  for (const alike of series.values()) {
    if (alike.length >= ticksMin) alike.forEach((it, at) => ticks.set(it, at));
  }
  return ticks;
}
