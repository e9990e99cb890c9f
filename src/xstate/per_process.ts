/**
 * Lets several copies of Rookery's code in one process work together. `bun --hot` evaluates packages again after each change,
 * so the new machine then comes from another copy than the node that runs it.
 *
 * @module
 */

/** Returns the value that the first copy has given for this name. */
export function perProcess<Value>(name: string, value: Value): Value {
  const values = globalThis as Record<symbol, Value | undefined>;
  return values[Symbol.for(`rookery.${name}`)] ??= value;
}

/** Reports an error that doesn't end an actor. Returns false if it doesn't know the actor. */
type Reporter = (ref: never, error: Error) => boolean;

/** Each copy of `system.ts` in this process adds its own. */
export const reporters: Reporter[] = /* @__PURE__ */ perProcess(
  "reporters",
  [],
);

/** Makes `instanceof` accept the instances of every copy of a class. */
export function acceptCopies(
  type: { readonly prototype: object },
  name: string,
): void {
  const mark = Symbol.for(`rookery.${name}`);
  Object.defineProperty(type.prototype, mark, { value: true });
  Object.defineProperty(type, Symbol.hasInstance, {
    value(this: { prototype: object }, given?: Record<symbol, unknown>) {
      // Subclasses inherit this method.
      return this === type
        ? given?.[mark] === true
        : Object.prototype.isPrototypeOf.call(this.prototype, given!);
    },
  });
}
