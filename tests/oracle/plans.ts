/**
 * Random machines and what happens to them, as plain data.
 *
 * @module
 */
import { SeededRandom } from "rookery/sim";

const WORK = ["promise", "callback", "observable", "events"] as const;
const EVENTS = ["A", "B", "C", "D"];

/** Time between two steps, in ms. An idle durable actor leaves the memory within it. */
export const STEP_MS = 5_000;

export interface ChildPlan {
  readonly src: typeof WORK[number] | "reducer" | "machine";
  id: string | undefined;
  readonly systemId: string | undefined;
  /** Whether the machine passes the logic instead of its name. */
  readonly isInline: boolean;
  /** What work does before it returns, or a callback when it gets an event. */
  readonly quirk: "throws" | "sends" | "echoes" | "chokes" | undefined;
}

export type Target = "self" | "parent" | "sender" | "kept" | "child" | "system";

export type ActionPlan =
  | { readonly do: "log" | "throw" | "badAssign" | "keepSender" | "forget" }
  | { readonly do: "selfSend"; readonly event: string }
  | { readonly do: "cancel"; readonly id: string }
  | { readonly do: "stop"; readonly to: Target }
  | { readonly do: "spawn" | "spawnChild"; readonly child: ChildPlan }
  | {
    readonly do: "raise" | "send";
    readonly to: Target;
    readonly event: string;
    readonly delay: number | undefined;
    readonly id: string | undefined;
  };

export interface TransitionPlan {
  readonly target: string | undefined;
  readonly reenter: boolean;
  readonly guard: "even" | "throws" | undefined;
  readonly actions: readonly ActionPlan[];
}

export interface InvokePlan extends ChildPlan {
  readonly onDone: TransitionPlan | undefined;
  readonly onError: TransitionPlan | undefined;
  readonly onSnapshot: TransitionPlan | undefined;
}

export interface StatePlan {
  readonly id: string;
  key: string;
  readonly type: "atomic" | "compound" | "parallel" | "final" | "history";
  readonly states: readonly StatePlan[];
  history?: "deep" | "shallow";
  entry?: readonly ActionPlan[];
  exit?: readonly ActionPlan[];
  on?: Record<string, TransitionPlan>;
  after?: { name: string; ms: number; transition: TransitionPlan }[];
  always?: TransitionPlan | undefined;
  onDone?: TransitionPlan | undefined;
  invoke?: InvokePlan[];
  /** What a deployment has added. It only reports that it runs. */
  added?: "delay" | "invoke" | "region";
}

export interface Step {
  readonly do: "event" | "succeed" | "fail" | "emit" | "wait";
  readonly event: string;
  /** Selects among the running work. */
  readonly index: number;
  /** Whether the process of a durable actor is replaced before the step. */
  readonly restarts: boolean;
}

export interface Plan {
  /** The machine, its child machine, and that of the child. */
  readonly machines: readonly StatePlan[];
  readonly steps: readonly Step[];
}

export class Dice {
  readonly #random: SeededRandom;

  constructor(seed: number | string) {
    this.#random = new SeededRandom(seed);
  }

  below(limit: number): number {
    return Math.floor(this.#random.next() * limit);
  }

  chance(probability: number): boolean {
    return this.#random.next() < probability;
  }

  pick<const Item>(items: readonly Item[]): Item {
    return items[this.below(items.length)]!;
  }

  maybe<const Item>(
    probability: number,
    items: readonly Item[],
  ): Item | undefined {
    return this.chance(probability) ? this.pick(items) : undefined;
  }

  some<Item>(min: number, max: number, make: (at: number) => Item): Item[] {
    const length = min + this.below(max - min + 1);
    return Array.from({ length }, (_, at) => make(at));
  }
}

export function planOf(seed: number): Plan {
  const dice = new Dice(seed);
  // Errors and events within a step often end the comparison early, so most plans have few.
  const roughness = dice.pick([0, 0.2, 1]);
  return {
    machines: [0, 1, 2].map((level) => machineOf(dice, level, roughness)),
    steps: dice.some(8, 16, (at) => ({
      do: at === 0 || dice.chance(0.6)
        ? "event"
        : dice.pick(["succeed", "succeed", "fail", "emit", "wait"]),
      event: at === 0 || dice.chance(0.2) ? "LOOK" : dice.pick(EVENTS),
      index: dice.below(100),
      restarts: at > 0 && dice.chance(0.25),
    })),
  };
}

export function statesIn(state: StatePlan): readonly StatePlan[] {
  return [state, ...state.states.flatMap(statesIn)];
}

function machineOf(dice: Dice, level: number, roughness: number): StatePlan {
  let count = 0;
  const state = (type: StatePlan["type"], depth: number): StatePlan => {
    const id = `m${level}s${count++}`;
    if (type !== "compound" && type !== "parallel") {
      return { id, key: id, type, states: [] };
    }
    const inner = (): StatePlan["type"] =>
      dice.maybe(depth > 0 ? 0.45 : 0, ["compound", "compound", "parallel"]) ??
        "atomic";
    const states = dice.some(2, 3, () => state(inner(), depth - 1));
    if (type === "compound") {
      if (dice.chance(level > 0 ? 0.6 : 0.2)) states.push(state("final", 0));
      if (dice.chance(0.3)) states.push(state("history", 0));
    }
    return { id, key: id, type, states };
  };
  const root = state(dice.chance(0.25) ? "parallel" : "compound", 2 - level);
  const all = statesIn(root);
  // Without work, actors leave the memory between steps.
  const sources = [
    ...dice.chance(0.7) ? WORK : [],
    ...level < 2 ? ["machine", "machine"] as const : [],
    "reducer",
  ] as const;
  const delay = (): number => dice.pick([1_301, 3_109, 7_013, 12_007, 21_001]);
  const child = (id: string): ChildPlan => ({
    src: dice.pick(sources),
    id: dice.maybe(0.5, [id]),
    systemId: dice.maybe(0.1 * roughness, ["known"]),
    isInline: dice.chance(0.2),
    quirk: dice.maybe(0.2 * roughness, ["throws", "sends", "echoes", "chokes"]),
  });
  const action = (): ActionPlan => {
    const event = dice.pick(EVENTS), id = dice.pick(["t", "u"]);
    if (dice.chance(0.03 * roughness)) {
      return { do: level > 0 && dice.chance(0.7) ? "throw" : "badAssign" };
    }
    if (dice.chance(0.02 * roughness)) return { do: "selfSend", event };
    const kind = dice.pick([
      "log",
      "log",
      "keepSender",
      "forget",
      "cancel",
      "stop",
      "spawn",
      "spawn",
      "spawnChild",
      "raise",
      "send",
      "send",
      "send",
    ]);
    switch (kind) {
      case "cancel":
        return { do: kind, id };
      case "stop":
        return { do: kind, to: dice.pick(["kept", "child"]) };
      case "spawn":
      case "spawnChild":
        return { do: kind, child: child(dice.pick(["k", "a/b.c"])) };
      case "raise":
      case "send":
        return {
          do: kind,
          to: dice.pick([
            "self",
            "parent",
            "sender",
            "kept",
            "child",
            "system",
          ]),
          event,
          delay: dice.maybe(0.5, [delay()]),
          id: dice.maybe(0.4, [id]),
        };
      default:
        return { do: kind };
    }
  };
  const transition = (): TransitionPlan => ({
    target: dice.maybe(0.6, all.slice(1))?.id,
    reenter: dice.chance(0.2),
    guard: dice.maybe(0.2, ["even"]) ?? dice.maybe(0.01, ["throws"]),
    actions: dice.some(0, 2, action),
  });
  const maybe = (probability: number): TransitionPlan | undefined =>
    dice.chance(probability) ? transition() : undefined;
  for (const state of all) {
    if (state.type === "history") {
      state.history = dice.pick(["deep", "shallow"]);
      continue;
    }
    state.entry = dice.some(0, 1, action);
    state.exit = dice.some(0, 1, action);
    if (state.type === "final") continue;
    state.on = Object.fromEntries(
      dice.some(1, 3, () => [dice.pick(EVENTS), transition()]),
    );
    state.after = dice.some(
      0,
      dice.below(3),
      (at) => ({
        name: `${state.id}d${at}`,
        ms: delay(),
        transition: transition(),
      }),
    );
    state.always = maybe(0.1);
    if (state !== root && state.type !== "atomic") state.onDone = maybe(0.6);
    state.invoke = dice.some(0, dice.below(3), (at) => ({
      ...child(`${state.id}i${at}`),
      onDone: maybe(0.8),
      onError: maybe(0.8),
      onSnapshot: maybe(0.15),
    }));
  }
  return root;
}
