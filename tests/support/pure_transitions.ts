/**
 * Checks every step of every machine while it runs: two calls of `transition()` beforehand return what the actor then
 * does, and change no map or set.
 *
 * It replaces `transition` of XState's machines, which each machine binds when it is created (XState 5.33.5). So import
 * this module before all others.
 *
 * @module
 */
import { inspect } from "node:util";
import {
  type AnyActorRef,
  type AnyMachineSnapshot,
  createMachine,
  transition,
} from "xstate";

/** Number of checked steps by machine. */
export const steps: Map<string, number> = new Map();

/** What `transition()` did wrong, without repetitions. */
export const problems: Set<string> = new Set();

/** How often a machine's step is checked for one state and type of event. Most steps are the same heartbeats. */
export const checks = { repeatsMax: Infinity };

const repeats = new Map<string, number>();

interface Action {
  readonly type: string;
  readonly params?: unknown;
}

interface Scope {
  actionExecutor(action: Action): void;
}

interface Machine {
  readonly id: string;
  transition(
    state: AnyMachineSnapshot,
    event: { readonly type: string },
    scope: Scope,
  ): AnyMachineSnapshot;
}

const machines: Machine = Object.getPrototypeOf(createMachine({}));
const { transition: original } = machines;
let isChecking = false;

machines.transition = function (state, event, scope) {
  const run = (scope: Scope) => original.call(this, state, event, scope);
  if (isChecking || event.type === "xstate.stop") return run(scope);
  const key = JSON.stringify([this.id, state.value, event.type]);
  repeats.set(key, (repeats.get(key) ?? 0) + 1);
  if (repeats.get(key)! > checks.repeatsMax) return run(scope);
  isChecking = true;
  const previews: string[] = [];
  try {
    // deno-lint-ignore no-explicit-any -- every machine has its own types
    const preview = () => transition(this as any, state as any, event as any);
    for (let times = 0; times < 2; times++) {
      const [[next, actions], changed] = changesDuring(preview);
      previews.push(textOf(state, next, actions));
      if (changed) {
        problems.add(`${this.id} on ${event.type} changes ${changed}`);
      }
    }
  } catch (error) {
    problems.add(`${this.id} on ${event.type}: ${error}`);
  } finally {
    isChecking = false;
  }
  const done: Action[] = [];
  const next = run({
    ...scope,
    actionExecutor(action) {
      done.push(action);
      scope.actionExecutor(action);
    },
  });
  steps.set(this.id, (steps.get(this.id) ?? 0) + 1);
  const actual = textOf(state, next, done);
  if (previews.some((text) => text !== actual)) {
    problems.add(
      `${this.id} on ${event.type} did\n${actual}\ninstead of\n${
        previews.join("\nand\n")
      }`,
    );
  }
  return next;
};

/** New state, changed context and actions as text. Actors and shared objects appear by id. */
function textOf(
  before: AnyMachineSnapshot,
  { status, value, context }: AnyMachineSnapshot,
  actions: readonly Action[],
): string {
  return inspect(
    {
      status,
      value,
      context: Object.fromEntries(
        Object.entries(context).filter(([key, part]) =>
          context !== before.context && part !== before.context[key]
        ).map(([key, part]) => [key, plain(part)]),
      ),
      actions: actions.map(({ type, params }) => [type, plain(params)]),
    },
    { depth: 12, breakLength: 120 },
  );
}

const ids = new WeakMap<object, number>();
let objects = 0;

/** Plain data stays as it is. Actors become their ids, and other objects and functions numbers. */
function plain(value: unknown): unknown {
  if (typeof value === "function") return numberOf(value);
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map(plain);
  if ("getSnapshot" in value) {
    return `actor ${(value as unknown as AnyActorRef).id}`;
  }
  if (ArrayBuffer.isView(value)) return value;
  const prototype = Object.getPrototypeOf(value);
  if (prototype !== Object.prototype && prototype !== null) {
    return numberOf(value);
  }
  return Object.fromEntries(
    Object.entries(Object.getOwnPropertyDescriptors(value))
      .map(([key, { value }]) => [key, plain(value)]),
  );
}

function numberOf(value: object): string {
  let id = ids.get(value);
  if (id === undefined) ids.set(value, id = ++objects);
  return `#${id}`;
}

const tables = [Map, Set] as const;
const changes = ["set", "add", "delete", "clear"];

/** Runs a function. Returns its result, and where it changed a map or set that existed before. */
function changesDuring<Result>(run: () => Result): [Result, string?] {
  const created = new WeakSet<object>();
  let changed: string | undefined;
  let constructing = 0;
  const restore: (() => void)[] = [];
  for (const Table of tables) {
    // deno-lint-ignore no-explicit-any -- replaces built-in functions for a moment
    const prototype = Table.prototype as any;
    for (const name of changes.filter((name) => name in prototype)) {
      const original = prototype[name];
      prototype[name] = function (...given: unknown[]) {
        if (constructing === 0 && !created.has(this)) {
          changed ??= `a ${Table.name}: ${new Error().stack}`;
        }
        return original.apply(this, given);
      };
      restore.push(() => prototype[name] = original);
    }
    const scope = globalThis as unknown as Record<string, unknown>;
    scope[Table.name] = new Proxy(Table, {
      construct(target, given, type) {
        constructing++;
        try {
          const table = Reflect.construct(target, given, type);
          created.add(table);
          return table;
        } finally {
          constructing--;
        }
      },
    });
    restore.push(() => scope[Table.name] = Table);
  }
  try {
    const result = run();
    return changed === undefined ? [result] : [result, changed];
  } finally {
    for (const undo of restore) undo();
  }
}
