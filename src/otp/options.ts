/**
 * Refuses invalid options of supervisors, their children and pools. The compiler misses an unknown option unless it is in an
 * object literal, and JavaScript has no such check at all.
 *
 * @module
 */
import type { Intensity, Restart } from "./strategy.ts";

interface RestartOptions {
  readonly restart?: Restart | undefined;
  readonly intensity?: Intensity | undefined;
}

/** @throws {TypeError} If an option that isn't undefined has none of these names. */
export function refuseUnknownOptions(
  subject: string,
  options: object,
  names: readonly string[],
): void {
  for (const [name, value] of Object.entries(options)) {
    if (names.includes(name) || value === undefined) continue;
    const shown = JSON.stringify(name.slice(0, 100));
    throw new TypeError(
      `${subject} got the unknown option ${shown}. Use ${names.join(", ")}`,
    );
  }
}

/** @throws {TypeError} If `restart` or `intensity` is invalid. */
export function refuseInvalidRestarts(
  subject: string,
  { restart = "permanent", intensity }: RestartOptions,
): void {
  if (!["permanent", "transient", "temporary"].includes(restart)) {
    throw new TypeError(
      `${subject} has the invalid option restart: ${
        String(restart)
      }. Use permanent, transient or temporary`,
    );
  }
  if (intensity === undefined) return;
  if (intensity?.restarts >= 0 && intensity.withinMs >= 0) return;
  throw new TypeError(
    `${subject} has an invalid intensity. Give both numbers, as in { restarts: 3, withinMs: 5000 }`,
  );
}
