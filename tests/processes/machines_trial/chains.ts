/**
 * Random machines in which `go` leads to further `go` events without a delay.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import * as xstate from "xstate";
import { picker } from "./programs.ts";

const x: any = xstate, go = { type: "go" };

/** Each round sends as many events as `width` returns. They come back by a random route. */
export function chainOf(seed: number, width: () => number, hops: number): any {
  const pick = picker(seed), self = ({ self }: any): unknown => self;
  const back = { type: "back" };
  const below = (hops: number): object =>
    hops === 0 ? {} : {
      invoke: {
        id: "next",
        src: x.createMachine({
          ...below(hops - 1),
          on: {
            go: {
              actions: hops > 1 ? x.forwardTo("next") : x.sendParent(back),
            },
            back: { actions: x.sendParent(back) },
          },
        }),
      },
    };
  const send = x.sendTo(hops ? "next" : self, pick<unknown>(go, () => go));
  const actions = x.enqueueActions(({ enqueue }: any) => {
    for (let left = width(); left > 0; left--) enqueue(send);
  });
  const round = pick<object>({ actions }, { actions: x.raise({ type: "on" }) });
  const src = x.createMachine({
    ...below(hops),
    // A low limit is meant for microsteps.
    options: pick({}, { maxIterations: 10 }),
    on: { go: round, back: round, on: { actions } },
  });
  const parent = x.createMachine({
    invoke: { id: "chain", src },
    on: { go: { actions: x.forwardTo("chain") } },
  });
  return pick(src, parent);
}
