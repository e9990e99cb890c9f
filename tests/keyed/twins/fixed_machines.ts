/**
 * Machines with one purpose each.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { reply } from "rookery";
import { refTo } from "rookery/durable";
import * as x from "xstate";
import type { Outside } from "./random_machine.ts";

/** No store can keep an instance of it. */
class Odd {}

export function fixedMachines(
  version: string,
  outside: Outside,
  nextCode: () => number,
): Record<string, any> {
  const book = (type: string) =>
    x.createMachine({
      context: ({ input }: any) => ({ ...input, n: 0 }),
      on: {
        note: {
          actions: [
            x.assign({ n: ({ context }: any) => context.n + 1 }),
            ({ context, event }: any) =>
              outside.note(
                `${type}/${context.key}`,
                `${context.n}: ${event.text}`,
              ),
          ],
        },
      },
    });
  const tell = (text: string) =>
    x.sendTo(({ context }: any) => refTo("ledger", `lot${context.key}`), {
      type: "note",
      text,
    });
  return {
    ledger: book("ledger"), // always durable
    tally: book("tally"),
    // A chain of timers, which needs no option to wake its key.
    lot: x.createMachine({
      context: ({ input }: any) => ({
        ...input,
        endsMs: outside.nowMs() + outside.delay(1, input.key),
      }),
      initial: "open",
      states: {
        open: {
          after: { next: "sold" },
          // If it starts again after the deadline, its event must not beat the timer.
          invoke: {
            input: ({ context }: any) => context.endsMs,
            src: x.fromCallback(({ input, sendBack }: any) => {
              if (outside.nowMs() > input + 1) sendBack({ type: "withdraw" });
            }),
          },
          on: {
            bid: { actions: reply(() => "taken" as never) },
            withdraw: "over",
          },
        },
        sold: { entry: tell("charge"), after: { next: "over" } },
        over: { entry: tell("remind") },
      },
    } as any, {
      delays: { next: ({ context }: any) => outside.delay(1, context.key) },
    }),
    drawer: x.createMachine({
      context: { n: 0, kept: null as unknown },
      on: {
        keep: {
          actions: [
            x.assign(({ context, event }: any) => ({
              n: context.n + 1,
              kept: event.isOdd && outside.isSaved ? new Odd() : null,
            })),
            reply(({ context }: any) => context.n as never),
          ],
        },
      },
    }),
    // Each version has a unit that is ten times smaller. No event changes the code.
    offer: x.createMachine({
      version,
      context: () => ({ price: 0, code: nextCode() }),
      on: {
        add: {
          actions: [
            x.assign({ price: ({ context }: any) => context.price + 1 }),
            reply(({ context }: any) => context.price as never),
          ],
        },
        code: { actions: reply(({ context }: any) => context.code as never) },
      },
    }),
  };
}

/** Converts the price of an offer to the unit of a version. */
export function migrationTo(
  version: number,
): (state: any, from: string) => any {
  return (state, from) => {
    if (Number(from) > 1_000) throw new Error(`Unknown version ${from}`);
    const price = state.context.price * 10 ** (version - Number(from));
    return Number(from) < version
      ? { ...state, context: { ...state.context, price } }
      : state;
  };
}

/** A loop that also sets a longer timer again and again. */
export function loopMachine(beatMs: number, onBeat: () => void): any {
  const beat = { target: "on", reenter: true, actions: onBeat };
  return x.createMachine({
    initial: "off",
    states: {
      off: { on: { start: "on" } },
      on: { after: { [beatMs]: beat, 9_000: "off" } },
    },
  });
}
