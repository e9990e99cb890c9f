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

/** Limit of the branches for one shape, which take about 0.3 kB each. Many parallel regions exceed any limit. */
export const BRANCHES_MAX = 4_096;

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
  readonly #shape: string;
  /** It is as large as a machine, and soon has nothing more to learn. */
  #shadow: WeakRef<Shadow> | undefined;
  readonly #root: Branch = { next: undefined, plan: undefined };
  #branches = 0;

  constructor(shape: string) {
    this.#shape = shape;
  }

  /** Once this is true, all plans are forgotten, and further steps should be left to XState. */
  get isFull(): boolean {
    return this.#branches > BRANCHES_MAX;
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
      this.#branches++;
    }
    return below;
  }

  #learn(active: readonly State[], selected: readonly Transition[]): Plan {
    if (this.isFull) this.#root.next = undefined;
    let shadow = this.#shadow?.deref();
    if (!shadow) {
      shadow = new Shadow(JSON.parse(this.#shape));
      this.#shadow = new WeakRef(shadow);
    }
    return shadow.learn(active, selected);
  }
}
