/**
 * A machine that saves after each deposit, and the bursts of callers that keep it busy.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { reply } from "rookery";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
} from "xstate";

/** Makes one deposit, and resolves to the number of deposits so far. */
export type Deposit = () => Promise<number>;

export interface Step {
  readonly context: { sum: number; caller: (sum: number) => void };
  readonly event: { reply: (sum: number) => void };
}

/** Answers the caller whose deposit is saved. */
export const lateAnswer: unknown = reply(
  (({ context }: Step) => context.sum) as never,
  {
    to: (({ context }: Step) => context.caller) as never,
  },
);

export function account(answer: unknown, whileSaving: object): AnyStateMachine {
  const add = ({ context, event }: Step) => ({
    sum: context.sum + 1,
    caller: event.reply,
  });
  const save = fromPromise(async () => {});
  return createMachine({
    context: { sum: 0 },
    initial: "idle",
    states: {
      idle: {
        on: { deposit: { target: "saving", actions: assign(add as never) } },
      },
      saving: {
        invoke: { src: save, onDone: { target: "idle", actions: answer } },
        on: whileSaving,
      },
    },
  } as never);
}

/** Makes the deposits in bursts of one for each caller, and checks their answers. Returns the CPU time for each, in µs. */
export async function measure(
  deposit: Deposit,
  events: number,
  callers: number,
): Promise<number> {
  const before = process.cpuUsage();
  for (let sent = 0; sent < events; sent += callers) {
    const sums = await Promise.all(Array.from({ length: callers }, deposit));
    assert(sums.every((sum, at) => sum === sums[0]! + at));
    // Promises alone would keep all timers from running, also that of the saved actor.
    if ((sent + callers) % 1_000 === 0) await setImmediate();
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / events;
}
