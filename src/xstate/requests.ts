/**
 * Tells requests from other events, and gives an asked event its `reply`.
 *
 * A type is a request if the machine has the action `reply` for it, or has taken the `reply` of such an event. Only a request
 * lists `reply` among its fields, so logging or copying any other event promises nothing.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { wasIgnored } from "./microsteps.ts";
import { onStepEnd } from "./step_ends.ts";
import { hooks } from "./step_hooks.ts";
import {
  builtInOf,
  covers,
  type MachineNode,
  machinesIn,
} from "./machine_nodes.ts";

/** The same symbol as in `wire/values/plain.ts`, whose encoder leaves such a `reply` out. */
const ADDED_REPLY = Symbol.for("rookery.addedReply");

/** The method that returns the request of an asked event. `{ ...event }` has it too. */
export const REQUEST: unique symbol = Symbol.for("rookery.request");

/** What this layer needs of `protocol/messaging/request.ts`. */
interface Request {
  isRequest: boolean;
  take(): unknown;
  readonly isOwed?: boolean;
  readonly reply?: object;
  waitsAt?: Set<object> | undefined;
  /** Only in memory. */
  resumed?(): void;
  readonly hasCaller?: boolean;
  fail?(code: "error" | "undone", error: unknown, freesId: boolean): void;
  dropped?(): void;
}

/** Limit of the types that one logic learns, since callers can make up types. */
const LEARNED_MAX = 256;

/** The types of one logic, and all else that a request needs of this layer. */
class RequestTypes {
  readonly offerReply = offerReply;
  readonly onStepEnd = onStepEnd;
  readonly wasIgnored = wasIgnored;
  /** Whether it may answer a type that is not known as a request: with the option `to`, or within `enqueueActions`. */
  answersAny = false;
  /** For each type or wildcard that has a transition: whether one of those has the action `reply`. */
  readonly #declared = new Map<string, boolean>();
  /** The longest first. */
  readonly #wildcards: readonly string[];
  readonly #learned = new Set<string>();

  constructor(logic: any) {
    // The machine's own map by ids would lack one of two states with the same id.
    const states = new Set<MachineNode>(logic.root ? [logic.root] : []);
    for (const state of states) {
      for (const each of Object.values(state.states)) states.add(each);
      for (const [type, transitions] of state.transitions) {
        const actions = transitions.flatMap(({ actions }) => actions)
          .map((action) => builtInOf(logic, action));
        const isRequest = actions
          .some(({ type, isLate }) => type === "reply" && !isLate);
        this.#declared.set(type, isRequest || !!this.#declared.get(type));
        this.answersAny ||= actions.some((it) => it.isLate || it.collect);
      }
    }
    this.#wildcards = [...this.#declared.keys()]
      .filter((type) => type.endsWith("*")).sort((a, b) => b.length - a.length);
  }

  /** As in XState, the most specific transitions count. */
  has(type: string): boolean {
    const isDeclared = this.#declared.get(type) ?? this.#declared.get(
      this.#wildcards.find((each) => covers(each, type))!,
    );
    return isDeclared || this.#learned.has(type);
  }

  /** Call it after a step that has taken the `reply` of its event. */
  add(type: string): void {
    if (this.#learned.size < LEARNED_MAX) this.#learned.add(type);
  }
}

const known = new WeakMap<object, RequestTypes>();

export function typesOf(logic: any): RequestTypes {
  const { root = logic } = logic;
  if (!known.has(root)) known.set(root, new RequestTypes(logic));
  return known.get(root)!;
}

/** For a request that has no running actor. */
export const noTypes: RequestTypes = typesOf({});

/** Takes an asked event, a copy of it, or its `reply`. */
export function requestFor(value: any): Request | undefined {
  return value?.[REQUEST]?.();
}

/** Gives an asked event its `reply`. */
function offerReply(event: any, request: Request): void {
  // A function, so that printing or comparing an event doesn't walk through the node.
  const find = (): Request => request;
  // Not assigned as a literal, which V8 would allocate among the old objects, where it keeps the request alive.
  event[REQUEST] = find;
  // In V8, this takes half the time of `defineProperty`.
  if (request.isRequest) defineGetter.call(event, "reply", get);
  else Reflect.defineProperty(event, "reply", unlisted);
}

function get(this: any): unknown {
  return this[REQUEST]().take();
}

Object.assign(get, { [ADDED_REPLY]: true });

const { __defineGetter__: defineGetter } = Object.prototype as any;

const unlisted = { get, enumerable: false, configurable: true };

/**
 * Restores `reply` on a copy of a request's event that a machine forwards. Returns whether no actor owes that request an
 * answer yet; undefined if the event belongs to none.
 */
export function passReply(given: any, logic?: object): boolean | undefined {
  // An input may be a proxy that has every method.
  if (!given || !Object.hasOwn(given, REQUEST)) return undefined;
  const request = requestFor(given)!;
  if (logic) request.isRequest ||= typesOf(logic).has(given.type);
  if (!("reply" in given)) Reflect.defineProperty(given, "reply", unlisted);
  return !request.isOwed;
}

hooks.passReply = passReply;

/** Call it when a child postpones an event. If that child may answer it, its `reply` becomes state until the child's step. */
export function keepReply(event: any, child: any): void {
  const request = requestFor(event);
  if (!request) return;
  if (!request.isRequest && !mayAnswer(child.logic, event.type)) return;
  if (!request.isOwed) (request.waitsAt ??= new Set()).add(child);
  storeReply(event, request.reply ?? request.take());
}

/** Makes `reply` a plain field, which is stored with an event that waits. */
export function storeReply(event: object, value: unknown): void {
  Reflect.defineProperty(event, "reply", { value, enumerable: true });
}

/** Call it before a child's step. If the event has waited there, call the result when that step has succeeded. */
export function resumeReply(
  event: any,
  child: object,
): (() => void) | undefined {
  const request = requestFor(event);
  if (!request?.waitsAt?.has(child)) return undefined;
  offerReply(event, request);
  return () => {
    request.waitsAt!.delete(child);
    // A child below may be in a step, and get the event only after that.
    if (!request.waitsAt!.size) {
      return queueMicrotask(() => request.resumed?.());
    }
    storeReply(event, request.reply);
  };
}

hooks.resumeReply = resumeReply;

/** Whether a machine, or one below it, has the action `reply` for this type or for any. */
function mayAnswer(logic: object, type: string): boolean {
  return machinesIn(logic).map(typesOf)
    .some((types) => types.has(type) || types.answersAny);
}

/** Returns the data of an event. It doesn't read `reply`, since reading that is a promise to answer. */
export function withoutReply<Event extends object>(event: Event): Event {
  const { get, value } = Object.getOwnPropertyDescriptor(event, "reply") ?? {};
  const isAdded = ADDED_REPLY in Object(get ?? value);
  const keys = Object.keys(event).filter((key) => !isAdded || key !== "reply");
  const fields = keys.map((key) => [key, event[key as keyof Event]]);
  return Object.fromEntries(fields);
}
