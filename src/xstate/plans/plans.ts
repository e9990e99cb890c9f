/**
 * Remembers the plans of all machines of one shape, by the active states and the selected transitions.
 *
 * Plans refer to no machine. So one that `provide` or `createMachine` makes for each actor keeps none of its own.
 *
 * @module
 */
import { type Plan, Shadow } from "./shadow.ts";
import { shapeOf } from "./shape.ts";
import type { State, Transition } from "./types.ts";

/** A tree of plans. A path has the active states, and then the source and the targets of each transition. */
interface Branch {
  next: Map<number, Branch> | undefined;
  plan: Plan | undefined;
}

/** Limit of the branches for one shape, which take about 0.5 kB each. Many parallel regions exceed any limit. */
const BRANCHES_MAX = 4_096;

/** Limit for all shapes together, since a program may generate machines from data. Beyond it, the largest one gives up. */
const ALL_BRANCHES_MAX = 16_384;

/** By the JSON text of their shape. Plans live as long as a machine that uses them. */
const shared = new Map<string, WeakRef<Plans>>();

const unused = new FinalizationRegistry<string>((shape) => {
  if (!shared.get(shape)?.deref()) shared.delete(shape);
});

export function plansFor(root: State): Plans {
  const shape = JSON.stringify(shapeOf(root));
  let plans = shared.get(shape)?.deref();
  if (!plans) {
    shared.set(shape, new WeakRef(plans = new Plans(shape)));
    unused.register(plans, shape);
  }
  return plans;
}

export class Plans {
  /** Those that have branches, and their sum. Both include plans that have ended or given up since the sum last reached its limit. */
  static #growing: WeakRef<Plans>[] = [];
  static #allBranches = 0;

  readonly #shape: string;
  /** It is as large as a machine, and soon has nothing more to learn. */
  #shadow: WeakRef<Shadow> | undefined;
  readonly #root: Branch = { next: undefined, plan: undefined };
  #branches = 0;
  #hasGivenUp = false;

  constructor(shape: string) {
    this.#shape = shape;
  }

  /** True once a limit was reached. Its plans are then forgotten, and further steps should be left to XState. */
  get hasGivenUp(): boolean {
    return this.#hasGivenUp;
  }

  of(active: readonly State[], selected: readonly Transition[]): Plan {
    let branch = this.#root;
    for (const { order } of active) branch = this.#below(branch, order);
    for (const { source, target, reenter } of selected) {
      // A negative number marks where a transition begins.
      branch = this.#below(branch, ~(2 * source.order + (reenter ? 1 : 0)));
      if (!target) continue;
      for (const { order } of target) branch = this.#below(branch, order);
    }
    return branch.plan ??= this.#learn(active, selected);
  }

  #below(branch: Branch, key: number): Branch {
    let below = branch.next?.get(key);
    if (!below) {
      below = { next: undefined, plan: undefined };
      (branch.next ??= new Map()).set(key, below);
      if (this.#branches++ === 0) Plans.#growing.push(new WeakRef(this));
      Plans.#allBranches++;
    }
    return below;
  }

  #learn(active: readonly State[], selected: readonly Transition[]): Plan {
    if (this.#hasGivenUp || this.#branches > BRANCHES_MAX) this.#giveUp();
    if (Plans.#allBranches > ALL_BRANCHES_MAX) Plans.#makeRoom();
    let shadow = this.#shadow?.deref();
    if (!shadow) {
      shadow = new Shadow(JSON.parse(this.#shape));
      this.#shadow = new WeakRef(shadow);
    }
    return shadow.learn(active, selected);
  }

  #giveUp(): void {
    this.#hasGivenUp = true;
    this.#root.next = undefined;
  }

  static #makeRoom(): void {
    const live = Plans.#growing.flatMap((plans) => plans.deref() ?? [])
      .filter((plans) => !plans.#hasGivenUp)
      .sort((a, b) => a.#branches - b.#branches);
    Plans.#allBranches = live.reduce((sum, plans) => sum + plans.#branches, 0);
    while (Plans.#allBranches > ALL_BRANCHES_MAX) {
      const largest = live.pop()!;
      Plans.#allBranches -= largest.#branches;
      largest.#giveUp();
    }
    Plans.#growing = live.map((plans) => new WeakRef(plans));
  }
}
