/**
 * A timer that keeps no program from ending, and that the fake timers of a test don't see.
 *
 * @module
 */
import type { Clock } from "./world.ts";

const { setTimeout, clearTimeout } = globalThis;

/** Returns a function that cancels it. With a program's own clock it never fires, since that clock can't promise the above. */
export function backgroundTimer(
  clock: Clock,
  fire: () => void,
  delayMs: number,
): () => void {
  if (clock.isSystem) {
    const timer = setTimeout(fire, delayMs);
    // Some versions of Deno return a number.
    const deno = Reflect.get(globalThis, "Deno");
    if (typeof timer === "number") deno?.unrefTimer?.(timer);
    else Object(timer).unref?.();
    return () => clearTimeout(timer);
  }
  const isSimulated = clock.isAdvancing !== undefined;
  if (!isSimulated) return () => {};
  const timer = clock.setTimeout(fire, delayMs);
  return () => clock.clearTimeout(timer);
}
