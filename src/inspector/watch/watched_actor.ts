/**
 * One watched actor: its row, and its details when a viewer selects it.
 *
 * @module
 */
import {
  type AnyRef,
  inputOf,
  kindOf,
  logicOf,
  mailboxDepth,
  parentOf,
  pathOf,
  sessionIdOf,
  systemIdOf,
  timersOf,
} from "../../otp/mod.ts";
import { contextOf } from "../../otp/children.ts";
import type { Charts } from "../chart/charts.ts";
import type { ActorDetail, ActorRow, StateValue } from "./frame.ts";
import { jsonOf } from "./json_value.ts";
import { owedIn } from "./replies.ts";
import { type MachineState, stateOf } from "./state.ts";
import { asChild, asSupervisor } from "./supervision.ts";
import {
  countsOf,
  type Waiter,
  waitersOf,
} from "../../xstate/postpone/counts.ts";
import { postponedOf } from "../../xstate/postpone/queue.ts";

/** Restarts and last crash of the actor at a path. */
export type RowTrouble = Pick<ActorRow, "restarts" | "crash">;

export class WatchedActor {
  readonly ref: AnyRef;
  /** The session id. */
  readonly id: string;
  /** The parent's id; undefined for the root. */
  readonly parent: string | undefined;
  /** Events received since the first viewer connected. */
  events = 0;
  /** Whether its row may have changed since the last flush. */
  isDirty = false;
  hasEnded = false;
  /** The row as JSON, as last written. */
  text = "";
  /** Whether it belongs to a pool. Then a new event count alone doesn't change the row. */
  readonly #isMember: boolean;
  readonly path: string;
  readonly #kind: ActorRow["kind"];
  readonly #chart: string | undefined;
  /** The state value in that row. */
  #value: StateValue | undefined;

  constructor(ref: AnyRef, charts: Pick<Charts, "keyOf">) {
    this.ref = ref;
    this.id = sessionIdOf(ref);
    const parent = parentOf(ref);
    this.parent = parent && sessionIdOf(parent);
    this.#isMember = parent !== undefined && kindOf(parent) === "pool";
    this.path = pathOf(ref);
    this.#kind = kindOf(ref);
    this.#chart = charts.keyOf(logicOf(ref));
  }

  /** Updates `text`. Returns whether it changed. */
  write(troubleOf: (path: string) => RowTrouble): boolean {
    const state = this.ref.getSnapshot() as MachineState | undefined;
    const isMachine = this.#chart !== undefined;
    const value = isMachine ? state?.value : undefined;
    const isSame = this.#isMember && this.text !== "" && !this.hasEnded &&
      isSameValue(value, this.#value);
    this.#value = value;
    if (isSame) return false;
    const tags = isMachine ? [...state?.tags ?? []] : [];
    const summary = summaryOf(this.#kind, state, value);
    const strategy = contextOf(this.ref)?.strategy;
    const { restarts, crash } = troubleOf(this.path);
    const row: ActorRow = {
      id: this.id,
      ...(this.parent !== undefined && { parent: this.parent }),
      name: this.parent === undefined ? this.path : this.ref.id,
      kind: this.#kind,
      ...(strategy !== undefined && { strategy }),
      ...(this.#chart !== undefined && { chart: this.#chart }),
      status: state?.status ?? "active",
      ...(value !== undefined && { value }),
      ...(summary !== undefined && { summary }),
      ...(tags.length > 0 && { tags }),
      events: this.events,
      restarts,
      ...(crash && { crash }),
    };
    const text = JSON.stringify(row);
    const isOther = text !== this.text;
    this.text = text;
    return isOther;
  }

  detail(): ActorDetail {
    const { ref, id } = this;
    const systemId = systemIdOf(ref);
    const input = inputOf(ref), { context } = stateOf(ref);
    const postponed = countsOf(postponedIn(ref)), owedReplies = owedIn(context);
    return {
      id,
      ...(systemId !== undefined && { systemId }),
      context: jsonOf(context),
      ...(input !== undefined && { input: jsonOf(input) }),
      mailbox: mailboxDepth(ref),
      timers: timersOf(ref),
      ...(postponed.length > 0 && { postponed }),
      ...(owedReplies > 0 && { owedReplies }),
      ...asSupervisor(ref),
      ...asChild(ref),
    };
  }
}

/** The events that wait at an actor and at its child machines. */
export function postponedIn(ref: AnyRef): readonly Waiter[] {
  const events = postponedOf(ref);
  return events ? waitersOf(events, ref) : [];
}

/** Longest summary, and keys of the context that are searched for it. */
const summaryCharsMax = 40, summaryKeysMax = 10;

function summaryOf(
  kind: ActorRow["kind"],
  state: MachineState | undefined,
  value: StateValue | undefined,
): string | undefined {
  const hasStates = typeof value === "string" ||
    Object.keys(value ?? {}).length > 0;
  if (hasStates || (kind !== "machine" && kind !== "transition")) {
    return undefined;
  }
  const { context } = state ?? {};
  if (isPlain(context)) return String(context).slice(0, summaryCharsMax);
  if (typeof context !== "object" || context === null) return undefined;
  for (const key of Object.keys(context).slice(0, summaryKeysMax)) {
    // Calls no getter.
    const one = Object.getOwnPropertyDescriptor(context, key)?.value;
    if (isPlain(one)) return `${key} ${one}`.slice(0, summaryCharsMax);
  }
}

function isPlain(value: unknown): boolean {
  return ["string", "number", "boolean"].includes(typeof value);
}

/** Compares by content, because XState creates new objects at each step. */
function isSameValue(
  a: StateValue | undefined,
  b: StateValue | undefined,
): boolean {
  if (a === b) return true;
  if (typeof a !== "object" || typeof b !== "object") return false;
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length &&
    keys.every((key) => isSameValue(a[key], b[key]));
}
