/**
 * Appends in groups as the driver makes them, with a promise for each.
 *
 * @module
 */
import { AppendGroups } from "../../src/durable/activation/append_groups.ts";
import { realClock } from "../../src/ports/clock.ts";
import type { Append, DurableStore } from "../../src/ports/store.ts";

export function groupAppends(
  store: Pick<DurableStore, "append" | "appendsOverlap">,
  limits = { appendsMax: 512, stateLengthMax: 4_000_000 },
  clock = realClock,
): (append: Append) => Promise<boolean> {
  const groups: AppendGroups = new AppendGroups(
    (batch) => store.append(batch),
    { ...limits, overlaps: store.appendsOverlap === true, clock },
    () => groups.flush(),
  );
  return (append) =>
    new Promise((resolve, reject) => {
      groups.add(append, (result) => {
        if ("error" in result) reject(result.error);
        else resolve(result.type === "accepted");
      });
      queueMicrotask(() => groups.flush());
    });
}
