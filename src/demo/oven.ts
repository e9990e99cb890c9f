/**
 * An oven that burns out now and then: it throws an error, and its supervisor restarts it.
 *
 * @module
 */
import { assign, raise, setup } from "xstate";

interface OvenInput {
  /** Returns a random number in `[0, 1)`, which decides how fast the oven heats up. */
  readonly chance: () => number;
}

interface OvenContext extends OvenInput {
  readonly celsius: number;
  /** Loaves baked since the start. */
  readonly loaves: number;
}

/** Temperatures at the start, for baking, and for burning out, in °C. */
const cold = 20, bakes = 180, burns = 320;

/** Highest rise in temperature per second, in °C. */
const stepMax = 36;

export const ovenMachine = setup({
  types: {
    context: {} as OvenContext,
    input: {} as OvenInput,
    events: {} as { readonly type: "overheat" },
    tags: {} as "healthy" | "waiting" | "troubled",
  },
  delays: { second: 1_000 },
  guards: {
    isHot: ({ context }) => context.celsius >= bakes,
    isTooHot: ({ context }) => context.celsius >= burns,
  },
  actions: {
    warm: assign({
      celsius: ({ context }) =>
        Math.round(context.celsius + context.chance() * stepMax),
    }),
    bake: assign({ loaves: ({ context }) => context.loaves + 1 }),
    // A timer that keeps crashing its actor would become a critical problem, on which the inspector opens.
    smoulder: raise({ type: "overheat" }, { delay: "second" }),
    burnOut: ({ context: { celsius } }) => {
      const cause = new Error(`the thermostat did not turn off at ${burns} °C`);
      throw new Error(`The oven burnt out at ${celsius} °C`, { cause });
    },
  },
}).createMachine({
  id: "oven",
  description: "Bakes until it burns out. Then its supervisor restarts it.",
  context: ({ input }) => ({ ...input, celsius: cold, loaves: 0 }),
  initial: "heating",
  states: {
    heating: {
      description: "Too cold to bake.",
      tags: "waiting",
      after: {
        second: [
          { guard: "isHot", target: "baking" },
          { target: "heating", reenter: true, actions: "warm" },
        ],
      },
    },
    baking: {
      description: "Bakes one loaf per second.",
      tags: "healthy",
      after: {
        second: [
          { guard: "isTooHot", target: "burning" },
          { target: "baking", reenter: true, actions: ["warm", "bake"] },
        ],
      },
    },
    burning: {
      description: "Too hot: crashes within a second.",
      tags: "troubled",
      entry: "smoulder",
      on: { overheat: { actions: "burnOut" } },
    },
  },
});
