/**
 * Random machines with nested, parallel, final and history states, timers, and children of every kind.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import * as x from "xstate";
import { Dice } from "./dice.ts";
import type { Outside } from "./outside.ts";

export const EVENTS = ["A", "B", "C", "D"];

/** Sums of these tie, so the order of timers matters. */
const DELAYS_MS = [1_000, 1_301, 2_301, 3_109, 7_013, 12_007];

/** The transitions that a machine takes, by its depth among the children. So all loops end. */
const TRANSITIONS_MAX = [40, 8, 4];

/** Each use makes the names of further children differ from the earlier ones. */
const nextSerial = x.assign({
  serial: ({ context }: any) => context.serial + 1,
});

const inputAt = (place: string) => ({ context, self }: any) => ({
  name: `${context.name}/${place}#${context.serial}`,
  parent: self,
});

/** The same seed gives the same machine. */
export function randomMachine(seed: number, outside: Outside, level = 0): any {
  return new Generator(seed, outside, level).machine();
}

class Generator {
  readonly #dice: Dice;
  readonly #outside: Outside;
  readonly #level: number;
  readonly #actors: Record<string, any>;
  /** Names of actors. The likely ones come several times. */
  readonly #sources: string[];
  /** The root comes first. */
  readonly #states: any[] = [];

  constructor(seed: number, outside: Outside, level: number) {
    this.#dice = new Dice(`machine ${seed} ${level}`);
    this.#outside = outside;
    this.#level = level;
    const hasMachines = level < 2;
    this.#actors = {
      ...simpleActors(outside),
      ...hasMachines && { machine: randomMachine(seed, outside, level + 1) },
    };
    this.#sources = [
      ...Object.keys(this.#actors),
      "reducer",
      ...hasMachines ? ["machine", "machine"] : [],
    ];
  }

  machine(): any {
    const type = this.#dice.chance(0.25) ? "parallel" : "compound";
    const root = this.#state(type, this.#level === 0 ? 2 : 0);
    for (const state of this.#states) {
      if (state.type !== "history") this.#addBehaviour(state, state === root);
    }
    root.on["xstate.error.actor.*"] = { actions: this.#log("error") };
    root.on["xstate.snapshot.*"] = { actions: this.#log("sees") };
    return x.createMachine(
      {
        ...root,
        context: ({ input }: any) => ({
          name: "top",
          ...input,
          n: 1,
          serial: 0,
          kept: [],
        }),
        output: ({ context }: any) => context.n,
      },
      { actors: this.#actors },
    );
  }

  /** A state with its descendants, so far without transitions. */
  #state(type: string, depth: number): any {
    const { chance, pick, some } = this.#dice;
    const state: any = { id: `m${this.#level}s${this.#states.length}`, type };
    this.#states.push(state);
    if (type !== "compound" && type !== "parallel") return state;
    const inner = some(2, 3, () => {
      const isNested = depth > 0 && chance(0.4);
      const type = isNested
        ? pick(["compound", "compound", "parallel"])
        : "atomic";
      return this.#state(type, depth - 1);
    });
    if (type === "compound") {
      if (chance(this.#level > 0 ? 0.5 : 0.1)) {
        inner.push(this.#state("final", 0));
      }
      if (chance(0.3)) {
        inner.push(this.#state("history", 0));
        inner.at(-1).history = pick(["deep", "shallow"]);
      }
      state.initial = inner[0].id;
    }
    state.states = Object.fromEntries(inner.map((each) => [each.id, each]));
    return state;
  }

  #addBehaviour(state: any, isRoot: boolean): void {
    const { below, chance, pick, some } = this.#dice;
    const maybe = (share: number, every?: number) =>
      chance(share) ? this.#transition(every) : undefined;
    const transitions = (min: number, max: number, keys: readonly unknown[]) =>
      Object.fromEntries(
        some(min, max, () => [pick(keys), this.#transition()]),
      );
    state.entry = [...some(0, 1, () => this.#actions()).flat(), nextSerial];
    state.exit = chance(0.3) ? this.#log("leaves") : undefined;
    if (state.type === "final") return;
    state.on = transitions(1, 3, EVENTS);
    state.after = transitions(0, below(3), DELAYS_MS);
    state.always = maybe(0.1, 3);
    if (!isRoot && state.states) state.onDone = maybe(0.6);
    state.invoke = some(0, below(3), (at) => ({
      src: pick(this.#sources),
      id: `${state.id}i${at}`,
      input: inputAt(`${state.id}i${at}`),
      onDone: maybe(0.8),
      onError: maybe(0.8),
      onSnapshot: maybe(0.3),
    }));
  }

  /** It is enabled only if `every` divides the number of transitions so far. */
  #transition(every = 1): any {
    const { chance, pick, some } = this.#dice;
    const limit = TRANSITIONS_MAX[this.#level]!;
    return {
      target: chance(0.6) ? `#${pick(this.#states.slice(1)).id}` : undefined,
      reenter: chance(0.2),
      guard: ({ context: { n } }: any) => n < limit && n % every === 0,
      actions: [
        x.assign({ n: ({ context }: any) => context.n + 1 }),
        this.#log("takes"),
        ...some(0, 2, () => this.#actions()).flat(),
      ],
    };
  }

  /** One or two actions that belong together. */
  #actions(): any[] {
    const { chance, pick } = this.#dice;
    const type = pick(EVENTS), src = pick(this.#sources);
    const delay = chance(0.5) ? pick(DELAYS_MS) : undefined;
    const id = pick(["t", "u"]);
    const to = pick([
      "self",
      "parent",
      "sender",
      "system",
      "kept",
      "child",
      "child",
    ]);
    const event = ({ self }: any) => ({ type, sender: self });
    const reusedId = this.#level === 0 ? "twice" : undefined;
    const spawnListed = x.spawnChild(src, {
      id: ({ context }: any) => `s${context.serial}`,
      input: inputAt(src),
      syncSnapshot: delay === 1_000,
    } as any);
    const spawnKept = x.assign(({ spawn, ...given }: any) => {
      const { kept, serial } = given.context;
      const child = spawn(src, {
        id: `k${serial}`,
        input: inputAt(src)(given),
      });
      return { kept: [...kept.slice(-2), child] };
    });
    return pick([
      [this.#log("action")],
      [x.cancel(id)],
      [x.cancel(id), x.raise(event, { id, delay: delay ?? 1_000 })],
      [x.raise(event, { delay })],
      [x.raise(event, { id: reusedId, delay: delay ?? 1_301 })],
      [withActor(to, (ref) => x.sendTo(ref, event, { delay }))],
      [withActor(to, (ref) => x.sendTo(ref, event))],
      [withActor("kept", (ref) => x.stopChild(ref))],
      [nextSerial, spawnListed],
      [nextSerial, spawnKept],
    ]);
  }

  #log(place: string) {
    return ({ context: { name, n }, event }: any) => {
      const detail = event.output ?? event.error?.message ??
        event.snapshot?.context?.n ?? "";
      this.#outside.lines.push(`${name} ${place} ${n} ${event.type} ${detail}`);
    };
  }
}

/** Runs an action for the actor in this relation to the machine, if there is one. */
function withActor(relation: string, actionFor: (ref: any) => any): any {
  return x.enqueueActions(({ self, context, event, system, enqueue }: any) => {
    const children = Object.entries(self._snapshot?.children ?? {})
      .sort(([a], [b]) => a < b ? -1 : 1);
    const relatives: Record<string, unknown> = {
      self,
      parent: context.parent,
      sender: event.sender,
      system: system.get("known"),
      kept: context.kept[context.n % context.kept.length],
      child: children[context.n % 2]?.[1],
    };
    if (relatives[relation]) enqueue(actionFor(relatives[relation]));
  });
}

/** None of them crashes while it has children, which plain XState would leave running. */
function simpleActors(outside: Outside): Record<string, any> {
  const observable = (given: any): any => ({
    subscribe: (observer: any) => ({
      unsubscribe: outside.start(given, {
        succeed: () => observer.complete(),
        emit: (type) => observer.next({ type }),
      }),
    }),
  });
  return {
    promise: x.fromPromise((given: any) =>
      new Promise((resolve, reject) => {
        const end = outside.start(given, {
          isPromise: true,
          succeed: () => resolve("paid"),
          fail: () => reject(new Error("refused")),
        });
        given.signal.addEventListener("abort", end);
      })
    ),
    callback: x.fromCallback((given: any) => {
      given.receive(({ type }: any) =>
        outside.lines.push(`${given.input.name} gets ${type}`)
      );
      return outside.start(given, { emit: (type) => given.sendBack({ type }) });
    }),
    observable: x.fromObservable(observable),
    events: x.fromEventObservable(observable),
    reducer: x.fromTransition((n: number, { type }) => {
      if (type === "A" && n > 1) throw new Error("choked");
      return n + 1;
    }, 0),
    // A second one fails as it is created, since the system id is taken.
    rival: x.setup({ actors: { inner: x.createMachine({}) } }).createMachine({
      invoke: { id: "inner", src: "inner", systemId: "known" },
    }),
  };
}
