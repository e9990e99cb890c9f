/**
 * Estimates how much memory a value of the program keeps alive, from a sample of its parts. It calls no getter, and sees
 * neither closures nor private fields.
 *
 * @module
 */

/** The size from which a value counts as large. */
export const largeBytes = 65_536;

/** A guess for one field or entry, without what it refers to. */
const entryBytes = 32;

/** The sample of one object, and of all. A value that fills the latter is large in any case. */
const partsMax = 64, valuesMax = largeBytes / entryBytes;

type Counted = Pick<WeakSet<object>, "has" | "add">;

/** Leaves out the objects in `counted`, and adds the others to it. */
export function bytesOf(root: unknown, counted: Counted = new Set()): number {
  // The weight says for how many values this one stands.
  const sample = [{ value: root, weight: 1 }];
  let bytes = 0;
  for (const { value, weight } of sample) {
    if (typeof value === "string") bytes += weight * value.length;
    if (typeof value !== "object" || !value || counted.has(value)) continue;
    counted.add(value);
    try {
      const binaryBytes = binaryBytesOf(value);
      const parts = binaryBytes === undefined ? partsOf(value) : [];
      bytes += weight * (binaryBytes ?? parts.length * entryBytes);
      const count = Math.min(parts.length, partsMax, valuesMax - sample.length);
      const stride = parts.length / count;
      for (let at = 0; at < count; at++) {
        const part = parts[Math.floor(at * stride)];
        sample.push({ value: part, weight: weight * stride });
      }
    } catch {
      // A proxy can throw on any access.
    }
  }
  return Math.round(bytes);
}

function binaryBytesOf(value: object): number | undefined {
  if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) {
    return value.byteLength;
  }
  return value instanceof Blob ? value.size : undefined;
}

function partsOf(value: object): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (value instanceof Set) return [...value];
  if (value instanceof Map) return [...value.keys(), ...value.values()];
  const field = (key: string): unknown =>
    Object.getOwnPropertyDescriptor(value, key)?.value;
  if (!Object.hasOwn(value, "_snapshot")) {
    return Object.getOwnPropertyNames(value).map(field);
  }
  // The other fields of an actor lead to its whole system.
  const { context, output } = Object(field("_snapshot"));
  return [context, output];
}
