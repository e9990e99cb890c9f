/**
 * The power supply of a simulated computer. Pulling the plug ends everything on it at once, as `kill -9` does: no timer fires
 * any more, nothing is stored, and the other nodes get no message.
 *
 * @module
 */
import type { DurableStore } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";

export class Power {
  #isOn = true;

  turnOff(): void {
    this.#isOn = false;
  }

  /** A clock whose timers fire only while the power is on. */
  clock(clock: Clock): Clock {
    return {
      nowMs: () => clock.nowMs(),
      wallMs: (atMs) => clock.wallMs(atMs),
      setTimeout: (fire, delayMs) =>
        clock.setTimeout(() => {
          if (this.#isOn) fire();
        }, delayMs),
      clearTimeout: (timer) => clock.clearTimeout(timer),
    };
  }

  /** A store that answers only while the power is on. */
  store(store: DurableStore): DurableStore {
    return new Proxy(store, {
      get: (_store, name: keyof DurableStore) => {
        const member = store[name];
        if (typeof member !== "function") return member;
        return (...given: unknown[]): unknown =>
          this.#isOn
            ? Reflect.apply(member, store, given)
            : new Promise(() => {});
      },
    });
  }
}
