/**
 * The parts of `@std/assert` and `@std/testing` that our tests and examples use, for computers without JSR. Add a function here
 * when one of them needs it.
 *
 * @module
 */
import assert from "node:assert/strict";
import timers from "@sinonjs/fake-timers";

type Action = () => void | Promise<void>;

export function assertEquals<Value>(actual: Value, expected: Value): void {
  assert.deepEqual(actual, expected);
}

export async function assertRejects(
  action: () => Promise<unknown>,
  Kind: new () => Error,
  text: string,
): Promise<void> {
  await assert.rejects(
    action,
    (error) => error instanceof Kind && error.message.includes(text),
  );
}

interface Suite {
  readonly name: string;
  readonly options: Pick<Deno.TestDefinition, "permissions">;
  readonly before: Action[];
  readonly after: Action[];
}

/** The suite of the latest `describe`. Suites can't be nested. */
let suite: Suite;

export function describe(
  name: string,
  ...rest: [declare: () => void] | [Suite["options"], declare: () => void]
): void {
  const [options, declare] = rest.length === 1 ? [{}, ...rest] : rest;
  suite = { name, options, before: [], after: [] };
  declare();
}

export function beforeEach(action: Action): void {
  suite.before.push(action);
}

export function afterEach(action: Action): void {
  suite.after.push(action);
}

export function it(title: string, test: Action): void {
  const { name, options, before, after } = suite;
  Deno.test(`${name} ${title}`, options, async () => {
    for (const action of before) await action();
    try {
      await test();
    } finally {
      for (const action of after) await action();
    }
  });
}

export interface Spy {
  (...args: unknown[]): void;
  // deno-lint-ignore no-explicit-any
  readonly calls: { readonly args: any[] }[];
}

export function spy(): Spy {
  const calls: Spy["calls"] = [];
  const note = (...args: unknown[]): void => void calls.push({ args });
  return Object.assign(note, { calls });
}

export function assertSpyCalls({ calls }: Spy, count: number): void {
  assert.equal(calls.length, count);
}

/** Like the original, it replaces the timers and `Date`, but not `performance`. */
export class FakeTime implements Disposable {
  readonly #clock = timers.install({
    now: Date.now(),
    toFake: [
      "Date",
      "setTimeout",
      "clearTimeout",
      "setInterval",
      "clearInterval",
    ],
  });

  /** Like the original, it runs microtasks only before the timers, and not between them. */
  async tickAsync(ms: number): Promise<void> {
    await this.runMicrotasks();
    this.#clock.tick(ms);
  }

  runMicrotasks(): Promise<void> {
    return new Promise((resolve) => setImmediate(resolve));
  }

  restore(): void {
    this.#clock.uninstall();
  }

  [Symbol.dispose](): void {
    this.restore();
  }
}
