/**
 * The fake timers of test frameworks, made with the package behind Vitest's and Jest's. tests/std uses the real `FakeTime`.
 *
 * @module
 */
import FakeTimers from "@sinonjs/fake-timers";

const realTimeout = setTimeout;

export interface Fake extends Disposable {
  /** Moves time forward. What the timers have begun may still be under way afterwards. */
  tick(ms: number): Promise<void>;
  setDate(ms: number): void;
}

const timers = [
  "setTimeout",
  "clearTimeout",
  "setInterval",
  "clearInterval",
] as const;

/** What each replaces, and whether promises settle between two timers. */
const styles = {
  FakeTime: { toFake: [...timers, "Date"], isAsync: false },
  Vitest: {
    toFake: [
      ...timers,
      "Date",
      "performance",
      "hrtime",
      "setImmediate",
      "clearImmediate",
    ],
    isAsync: true,
  },
  "timers alone": { toFake: timers, isAsync: false },
  "the date alone": { toFake: ["Date"], isAsync: false },
} as const;

export function fake(style: keyof typeof styles): Fake {
  const { toFake, isAsync } = styles[style];
  const clock = FakeTimers.install({
    now: Date.UTC(2020, 0),
    toFake: [...toFake],
  });
  return {
    async tick(ms) {
      await nextTask();
      if (isAsync) await clock.tickAsync(ms);
      else clock.tick(ms);
    },
    setDate: (ms) => clock.setSystemTime(ms),
    [Symbol.dispose]: () => void clock.uninstall(),
  };
}

/** Lets promises settle, while fake time stands still. */
export function nextTask(): Promise<void> {
  return new Promise((resolve) => realTimeout(resolve, 0));
}
