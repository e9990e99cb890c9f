/**
 * Learns what a microstep does, by letting XState take it in a _shadow_: a machine of the same shape, whose actions only note
 * their turn. So this file has no rule of statecharts, and no code of the program runs here.
 *
 * @module
 */
import { createMachine, type StateValue } from "xstate";
import { selectingWith } from "../machine_hooks.ts";
import type { AnyEvent, Scope } from "../private_types.ts";
import { plannableStatesOf, type Shape } from "./shape.ts";
import type {
  BuiltInAction,
  Machine,
  Snapshot,
  State,
  Transition,
} from "./types.ts";

/** What a microstep does. It names states by their `order`, and transitions by their index among the selected ones. */
export interface Plan {
  /** The selected transitions that no other one preempts. */
  readonly taken: readonly number[];
  readonly parts: readonly Part[];
  /** Undefined if the same states stay active. */
  readonly next: Next | undefined;
}

export interface Next {
  readonly active: readonly number[];
  readonly value: Value;
  /** A snapshot with XState's fields and methods, which refers to no machine. */
  readonly model: Snapshot;
}

/** A state value, with its entries in the order in which XState adds them. */
export type Value = number | readonly Entry[];

interface Entry {
  readonly state: number;
  readonly inner: Value;
}

export type Part =
  /** Runs the exit actions of a state, and stops the children that it has invoked. */
  | { readonly kind: "exit"; readonly state: number }
  | { readonly kind: "transition"; readonly index: number }
  /** Runs the entry actions of a state, and starts its children. With `isDefault`, its initial transition follows. */
  | { readonly kind: "enter"; readonly state: number; isDefault: boolean }
  /** Puts the event into the internal queue. */
  | { readonly kind: "raise"; readonly event: DoneEvent }
  /** Finishes the machine, whose `output` gets the event. */
  | { readonly kind: "finish"; readonly event: DoneEvent }
  /** Runs the exit actions of a state of the finished machine. Its children stop at the end of the step. */
  | { readonly kind: "lastExit"; readonly state: number };

export interface DoneEvent {
  /** The type, without the id of the state at its end. */
  readonly prefix: string;
  readonly state: number;
  /** The final state whose `output` the event has. */
  readonly outputOf: number | undefined;
}

/** A shadow's states have their `order` as their id, and as their `output`. */
interface ShadowEvent extends AnyEvent {
  readonly output?: number;
}

export class Shadow {
  readonly #machine: Machine;
  readonly #states: readonly State[];
  #statesDefined = 0;
  /** These three belong to the microstep that is being learnt. */
  #selected: readonly Transition[] = [];
  #parts: Part[] = [];
  #queue: ShadowEvent[] = [];

  constructor(shape: Shape) {
    const output = ({ event }: { readonly event: ShadowEvent }): void =>
      this.#note({ kind: "finish", event: doneEventOf(event) });
    const config: object = { ...this.#configOf(shape), output };
    const machine = createMachine(config);
    this.#machine = machine as unknown as Machine;
    this.#states = plannableStatesOf(this.#machine)!;
    selectingWith(machine as never, () => this.#selected);
  }

  /** Takes states and transitions of any machine that has this shape. */
  learn(active: readonly State[], selected: readonly Transition[]): Plan {
    const own = ({ order }: State): State => this.#states[order]!;
    const parts: Part[] = this.#parts = [];
    this.#selected = selected.map(({ source, target, reenter }, index) => ({
      source: own(source),
      target: target?.map(own),
      reenter,
      actions: [this.#marker(() => this.#note({ kind: "transition", index }))],
    }));
    const before = {
      status: "active",
      machine: this.#machine,
      _nodes: active.map(own),
      children: {},
    } as Partial<Snapshot> as Snapshot;
    // XState reports a microstep before it looks for raised events. With those gone, its step ends.
    const system = { _sendInspectionEvent: (): void => this.#noteRaised() };
    const scope = { system } as unknown as Scope;
    const after = this.#machine.transition(before, { type: "plan" }, scope);
    return {
      taken: parts.flatMap((part) => "index" in part ? part.index : []),
      parts,
      next: after._nodes === before._nodes ? undefined : nextOf(after),
    };
  }

  #configOf({ type, initial, states }: Shape): object {
    const state = this.#statesDefined++;
    let entry: Part & { kind: "enter" };
    const enter = (): void =>
      this.#note(entry = { kind: "enter", state, isDefault: false });
    const exit = ({ status }: Snapshot): void =>
      this.#note({ kind: status === "done" ? "lastExit" : "exit", state });
    return {
      id: String(state),
      type,
      output: state,
      entry: this.#marker(enter),
      exit: this.#marker(exit),
      initial: initial === undefined ? undefined : {
        target: keyOf(initial),
        actions: this.#marker(() => entry.isDefault = true),
      },
      states: Object.fromEntries(
        states.map((
          inner,
        ) => [keyOf(this.#statesDefined), this.#configOf(inner)]),
      ),
    };
  }

  /** An action in the form of XState's own, since only those get the snapshot and the internal queue. */
  #marker(run: (snapshot: Snapshot) => void): BuiltInAction {
    const resolve: BuiltInAction["resolve"] = (
      ...[, snapshot, , , , extra]
    ) => {
      this.#queue = extra.internalQueue;
      run(snapshot);
      return [snapshot];
    };
    return Object.assign(() => {}, { type: "rookery.marker", resolve });
  }

  #note(part: Part): void {
    this.#noteRaised();
    this.#parts.push(part);
  }

  #noteRaised(): void {
    for (const event of this.#queue.splice(0)) {
      this.#parts.push({ kind: "raise", event: doneEventOf(event) });
    }
  }
}

function doneEventOf({ type, output }: ShadowEvent): DoneEvent {
  const at = type.lastIndexOf(".") + 1;
  const state = Number(type.slice(at));
  return { prefix: type.slice(0, at), state, outputOf: output };
}

/** Not a bare number, by which an object would sort its keys. */
function keyOf(order: number): string {
  return `s${order}`;
}

function valueOf(value: StateValue): Value {
  const orderOf = (key: string): number => Number(key.slice(1));
  if (typeof value === "string") return orderOf(value);
  return Object.entries(value)
    .map(([key, inner]) => ({ state: orderOf(key), inner: valueOf(inner!) }));
}

function nextOf(after: Snapshot): Next {
  const active = after._nodes.map(({ order }) => order);
  const value = valueOf(after.value), none = undefined!;
  const emptied = { machine: none, _nodes: none, value: none, tags: none };
  return { active, value, model: Object.assign(after, emptied) };
}
