/**
 * The JSON that a client sends.
 *
 * @module
 */

const encoder = new TextEncoder();

export function bytesIn(text: string): number {
  return encoder.encode(text).length;
}

/** @throws {TypeError} If JSON would change the value. */
export function jsonOf(value: unknown): string {
  return JSON.stringify(value, refuseLoss) ?? "null";
}

/** JSON would turn `NaN` into `null`, and a `Map` or a file into `{}`. */
function refuseLoss(key: string, value: unknown): unknown {
  const isKept = typeof value === "number"
    ? Number.isFinite(value)
    : /Object|\bArray]|String|Boolean|Null|Undefined/.test(
      Object.prototype.toString.call(value),
    );
  if (isKept) return value;
  throw new TypeError(`Cannot send ${key}: JSON has no such value`);
}
