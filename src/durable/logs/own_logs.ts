/**
 * How a machine and its work use the logs of their actor.
 *
 * @module
 */
import type {
  ActionArgs,
  AnyEventObject,
  EventObject,
  MachineContext,
  ParameterizedObject,
} from "xstate";
import type { OwnLog } from "../../api/durable_logs.ts";
import { checkLogName, encodeEntry } from "../format/logs.ts";
import { endOf } from "../xstate/run.ts";
import { isWork, type Ref, type Scope } from "../xstate/xstate_internals.ts";
import { untilAborted } from "./waits.ts";
import { type ActorLogs, actorLogs } from "./actor_logs.ts";
import { PlainLogs } from "./plain_logs.ts";

/**
 * Returns an action that adds an entry to a log of the actor. The entry is stored with the step: once, and not at all if
 * the step fails. It can be any value that a context can store, up to 4 MB.
 *
 * @example
 * ```ts
 * import { append } from "rookery/durable";
 * import { createMachine } from "xstate";
 *
 * export const chat = createMachine({
 *   on: { say: { actions: append("messages", ({ event }) => event.text) } },
 * });
 * ```
 */
export function append<
  Context extends MachineContext,
  Expression extends AnyEventObject,
  Params extends ParameterizedObject["params"] | undefined,
  Event extends EventObject,
>(
  name: string,
  entry:
    | ((
      args: ActionArgs<Context, Expression, Event>,
      params: Params,
    ) => unknown)
    | { readonly [key: string]: unknown }
    | readonly unknown[]
    | string
    | number
    | boolean
    | null,
): (args: ActionArgs<Context, Expression, Event>, params: Params) => void {
  checkLogName(name);
  type Args = ActionArgs<Context, Expression, Event>;
  // The members through which XState runs its own actions; see `reply`.
  const builtIn = {
    type: "rookery.append",
    resolve: (_scope: Scope, snapshot: unknown, args: Args, params: Params) => {
      const value = typeof entry === "function" ? entry(args, params) : entry;
      return [snapshot, { name, value }, undefined];
    },
    execute: ({ self, defer }: Scope, { value }: { value: unknown }) => {
      const logs = logsOf(self), body = encoded(logs, name, value);
      // A durable actor that fails is restored. For any other, the entry must wait for the end of the transition.
      if (logs instanceof PlainLogs) defer(() => logs.append(name, body));
      else logs.append(name, body);
    },
  };
  const action = { append: () => {} }.append;
  return Object.assign(action, builtIn);
}

/**
 * Returns a log of the actor to which `self` belongs. Work can read it and pipe to it.
 *
 * Under `createActor` and `spawn`, logs are in memory. A test reads them with `logOf(actor, name)`.
 */
export function logOf<Value = unknown>(
  self: { readonly system: object },
  name: string,
): OwnLog<Value> {
  checkLogName(name);
  const logs = logsOf(self), reader = logs.reader<Value>(name);
  return {
    read: (range) => reader.read(range),
    follow: (options) => reader.follow(options),
    pipe: (source) => pipe(logs, name, self as Ref, source),
  };
}

export function logsOf(self: { readonly system: object }): ActorLogs {
  if (!self?.system) {
    throw new TypeError("Cannot find a log: pass the self of an actor");
  }
  const logs = actorLogs.get(self.system) ?? new PlainLogs(self as Ref);
  actorLogs.set(self.system, logs);
  return logs;
}

async function pipe(
  logs: ActorLogs,
  name: string,
  self: Ref,
  source: AsyncIterable<unknown> | Iterable<unknown>,
): Promise<void> {
  const place = `Cannot pipe to the log "${name}"`;
  if (!isWork(self.logic)) {
    throw new TypeError(`${place}: only work can. In a machine, use append`);
  }
  const given = Object(source);
  if (!given[Symbol.asyncIterator] && !given[Symbol.iterator]) {
    throw new TypeError(`${place}: pass an async iterable, such as a stream`);
  }
  const pipe = await logs.openPipe(name, endOf(self));
  const copy = async (): Promise<void> => {
    try {
      for await (const value of source) {
        const stored = pipe.write(encoded(logs, name, value));
        if (pipe.isBehind) await stored;
      }
    } finally {
      await pipe.flush();
    }
  };
  try {
    await untilAborted(copy(), pipe.refused);
  } finally {
    pipe.close(closed);
  }
}

const closed = new Error("The pipe is closed");

function encoded(logs: ActorLogs, name: string, value: unknown): string {
  const { references } = logs.services;
  return encodeEntry(value, `An entry of the log "${name}"`, references);
}
