/**
 * Tells copying an event, `{ ...event }`, from reading its `reply`.
 *
 * Both call the same getter, and hiding `reply` from copies would break actors that answer through one. But a copy lists
 * the keys first, and then reads each property right after asking for its descriptor. `Object.keys` asks for descriptors
 * too, so the list ends with a key that doesn't exist: whoever gets there without reading `reply` made no copy.
 *
 * @module
 */

const END = "(end of event)";

/** The handler of a proxy for an event. */
export class CopyWatch implements ProxyHandler<object> {
  /** Whether a read of `reply` now belongs to a copy. */
  isCopying = false;
  #isListing = false;

  ownKeys(event: object): (string | symbol)[] {
    const keys = Reflect.ownKeys(event);
    this.#isListing = true;
    if (Object.isExtensible(event)) return [...keys, END];
    // A frozen object can't list more than it has. Any other key can follow `reply` instead.
    return keys.sort((a, b) => Number(b === "reply") - Number(a === "reply"));
  }

  getOwnPropertyDescriptor(
    event: object,
    key: string | symbol,
  ): PropertyDescriptor | undefined {
    this.isCopying = this.#isListing && key === "reply";
    if (this.isCopying || key === END) this.#isListing = false;
    return Reflect.getOwnPropertyDescriptor(event, key);
  }
}
