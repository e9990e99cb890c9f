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
  // The weight says for how many objects this one stands.
  const sample = new Map<object, number>();
  let bytes = 0, room = valuesMax;
  const add = (value: unknown, weight: number): void => {
    room--;
    if (typeof value === "string") bytes += weight * value.length;
    if (typeof value !== "object" || !value || counted.has(value)) return;
    // An object that turns up twice is shared, and stands only for itself.
    sample.set(value, sample.has(value) ? 1 : weight);
  };
  add(root, 1);
  for (const [value, weight] of sample) {
    counted.add(value);
    try {
      if (ArrayBuffer.isView(value) || value instanceof ArrayBuffer) {
        bytes += weight * value.byteLength;
        continue;
      }
      if (value instanceof Blob) bytes += weight * value.size;
      const parts = partsOf(value);
      bytes += weight * parts.length * entryBytes;
      const count = Math.min(parts.length, partsMax, room);
      const stride = parts.length / count;
      for (let at = 0; at < count; at++) {
        add(parts[Math.floor(at * stride)], weight * stride);
      }
    } catch {
      // A proxy can throw on any access.
    }
  }
  return Math.round(bytes);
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
