/**
 * Gives tests the built-in functions that Node 22 lacks. `tests/architecture/runtimes_test.ts` keeps them out of the product,
 * which uses `src/wire/built_ins.ts`. That is imported first, so that the tests cover its own conversions.
 *
 * @module
 */
import {
  base64Of,
  bytesOfBase64,
  bytesOfHex,
  getOrInsert,
  hexOf,
} from "../../src/wire/built_ins.ts";

/** Disposes what was added, the newest first. */
class Stack {
  #disposals: (() => unknown)[] = [];

  use<Value extends Partial<Disposable & AsyncDisposable>>(value: Value) {
    this.#disposals.unshift(() =>
      value[Symbol.asyncDispose]
        ? value[Symbol.asyncDispose]!()
        : value[Symbol.dispose]!()
    );
    return value;
  }

  adopt<Value>(value: Value, dispose: (value: Value) => unknown) {
    this.defer(() => dispose(value));
    return value;
  }

  defer(dispose: () => unknown) {
    this.#disposals.unshift(dispose);
  }

  move() {
    const moved = new Stack();
    [moved.#disposals, this.#disposals] = [this.#disposals, []];
    return moved;
  }

  async disposeAsync() {
    for (const dispose of this.#disposals.splice(0)) await dispose();
  }

  [Symbol.asyncDispose]() {
    return this.disposeAsync();
  }

  dispose() {
    for (const dispose of this.#disposals.splice(0)) dispose();
  }

  [Symbol.dispose]() {
    this.dispose();
  }
}

define(Uint8Array.prototype, {
  toHex(this: Uint8Array) {
    return hexOf(this);
  },
  toBase64(this: Uint8Array) {
    return base64Of(this);
  },
});
define(Uint8Array, { fromHex: bytesOfHex, fromBase64: bytesOfBase64 });
define(Map.prototype, {
  getOrInsertComputed(
    this: Map<unknown, unknown>,
    key: unknown,
    create: () => unknown,
  ) {
    return getOrInsert(this, key, create);
  },
});
define(globalThis, { AsyncDisposableStack: Stack, DisposableStack: Stack });

function define(target: object, missing: Readonly<Record<string, unknown>>) {
  for (const [name, value] of Object.entries(missing)) {
    if (name in target) continue;
    Object.defineProperty(target, name, {
      value,
      configurable: true,
      writable: true,
    });
  }
}
