/**
 * Machines that report the end of each item of work, and a load that waits for those ends.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { refTo } from "rookery/durable";
import { createMachine, fromPromise, sendTo, setup } from "xstate";
import { eventually } from "../../support/eventually.ts";

let finished = 0;
const finish = (): void => void finished++;

export const counter = createMachine({
  types: {
    events: {} as { type: "add" } | { type: "transfer"; to: [string, string] },
  },
  on: {
    add: { actions: finish },
    transfer: {
      actions: sendTo(({ event: { to } }) => refTo(to[0], to[1]), {
        type: "add",
      }),
    },
  },
});

export const timer = createMachine({
  initial: "idle",
  states: {
    idle: { on: { set: "set" } },
    set: { after: { 3_000: "rung" } },
    rung: { entry: finish },
  },
});

export const job = setup({
  actors: { pay: fromPromise<void, number>(() => sleep(100)) },
}).createMachine({
  initial: "idle",
  states: {
    idle: { on: { go: "paying" } },
    paying: {
      invoke: { src: "pay", input: ({ event }) => event.n, onDone: "paid" },
    },
    paid: { entry: finish },
  },
});

/** Begins an item every `gapMs`, and resolves when the machines have finished all of them. */
export async function paced(
  count: number,
  gapMs: number,
  begin: (n: number) => Promise<unknown>,
): Promise<void> {
  finished = 0;
  await Promise.all(
    Array.from(
      { length: count },
      (_, n) => sleep(n * gapMs).then(() => begin(n)),
    ),
  );
  // A slow machine may take long, so give up only if nothing finishes any more.
  while (finished < count) {
    const before = finished;
    await eventually(() => Promise.resolve(assert.ok(finished > before)));
  }
}
