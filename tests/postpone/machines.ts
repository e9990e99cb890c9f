/**
 * The machines that several tests share, and untyped parts from which tests build their own. `types_test.ts` checks the types.
 *
 * @module
 */
import { postpone, reply } from "rookery";
import {
  type AnyActorLogic,
  type AnyStateMachine,
  assign,
  createMachine,
  forwardTo,
} from "xstate";

export interface Step {
  // deno-lint-ignore no-explicit-any
  readonly context: any;
  // deno-lint-ignore no-explicit-any
  readonly event: any;
}

/** Unless `config` has another context, the machine starts with an empty `log`. */
export function machineOf(
  config: object,
  actors: Record<string, AnyActorLogic> = {},
): AnyStateMachine {
  const machine: AnyStateMachine = createMachine(
    { context: { log: [] }, ...config } as never,
  );
  return machine.provide({ actors });
}

export function change(to: (step: Step) => object): unknown {
  return assign(to as never);
}

export function answer(of: (step: Step) => unknown): unknown {
  return reply(of as never);
}

/** An action that appends to `context.log`. */
export function logs(entry: (step: Step) => unknown): unknown {
  return change((step) => ({ log: [...step.context.log, entry(step)] }));
}

/** Appends the event's `n` to `context.log`. */
export const log: unknown = logs(({ event }) => event.n);

/** Logs the event's `n`, and replies with it. */
export const logAndAnswer: readonly unknown[] = [
  log,
  answer(({ event }) => event.n),
];

/** Counts events whose `n` should be 1, 2, 3 and so on, in a context that stays small. */
export const tally = {
  context: { last: 0, outOfOrder: 0 },
  add: change(({ context, event }) => ({
    last: event.n,
    outOfOrder: context.outOfOrder + Number(event.n !== context.last + 1),
  })),
};

/** Lets `buy` wait until `open`. In each state, it answers `ping` at once. */
export function shop(
  buy: unknown = logAndAnswer,
  more: object = {},
): AnyStateMachine {
  return machineOf({
    initial: "closed",
    on: { ping: { actions: answer(() => "pong") } },
    states: {
      closed: { on: { buy: postpone, open: "open" } },
      open: { on: { buy: { actions: buy }, close: "closed" } },
    },
    ...more,
  });
}

/** Forwards each `buy` to the shop that it names in `at`, "b" or "1". `open` opens both, `crash` throws, and `stay` waits at "1" for ever. */
export function twoShops(buy: unknown, context: object = {}): AnyStateMachine {
  const fail = change(() => {
    throw new Error("broken");
  });
  return machineOf(
    {
      context,
      invoke: [{ id: "b", src: "shop" }, { id: "1", src: "shop" }],
      on: {
        buy: { actions: forwardTo(({ event }: Step) => event.at) },
        open: { actions: [forwardTo("b"), forwardTo("1")] },
        stay: { actions: forwardTo("1") },
        crash: { actions: fail },
      },
    },
    { shop: shop(buy, { on: { stay: postpone } }) },
  );
}

/** Runs `save` after each `deposit`, and lets further ones wait meanwhile. */
export function account(
  save: AnyActorLogic,
  deposit: unknown = logAndAnswer,
  more: object = {},
): AnyStateMachine {
  return machineOf({
    initial: "idle",
    states: {
      idle: { on: { deposit: { target: "saving", actions: deposit } } },
      saving: {
        invoke: { src: save, onDone: "idle" },
        on: { deposit: postpone },
      },
    },
    ...more,
  });
}

/** The two ways to answer the caller that `worker` has kept. */
export const lateAnswers = {
  "reply with to": reply((({ context }: Step) => context.n) as never, {
    to: (({ context }: Step) => context.caller) as never,
  }) as unknown,
  "a custom action": ({ context }: Step) => context.caller(context.n),
};

/** Does one `job` at a time, and answers with its `n` once `work` is done. */
export function worker(
  work: AnyActorLogic,
  lateAnswer: unknown = lateAnswers["reply with to"],
): AnyStateMachine {
  const begin = change(({ context, event }) => ({
    caller: event.reply,
    n: event.n,
    begun: context.begun + 1,
  }));
  return machineOf({
    context: { begun: 0 },
    initial: "idle",
    states: {
      idle: { on: { job: { target: "busy", actions: begin } } },
      busy: {
        invoke: { src: work, onDone: { target: "idle", actions: lateAnswer } },
        on: { job: postpone },
      },
    },
  });
}

/** Events of one type, with these numbers as `n`. */
export function eventsOf(
  type: string,
  numbers: readonly number[],
): { type: string; n: number }[] {
  return numbers.map((n) => ({ type, n }));
}

/** The options of an `ask` whose caller outwaits every test. */
export const patient = { timeoutMs: 3_600_000 };
