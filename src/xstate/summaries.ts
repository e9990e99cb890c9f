/**
 * What the inspector shows in place of an object whose own properties say little.
 *
 * @module
 */

export const summaries: WeakMap<object, () => object> = new WeakMap();
