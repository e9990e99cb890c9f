/**
 * Folds the events of a machine that ticks, so that they don't push the others out of the list.
 *
 * @module
 */
import { stateText } from "../../watch/frame.ts";
import type { EventRow } from "./event_rows.ts";

/** Events tick if this many of a kind come within this time, in ms. Nobody clicks that fast for so long. */
const tickCount = 12, tickSpanMs = 4_000;

/**
 * Between two other events, each kind of event that ticks gets one row: its latest, with their number. Events are of
 * one kind if they have the same type and lead from and to the same states.
 *
 * @param rows Oldest first.
 */
export function withRepeatsFolded(rows: readonly EventRow[]): EventRow[] {
  const ticks = ticksIn(rows);
  const folded: EventRow[] = [];
  const run = new Map<string, EventRow>();
  let after = "";
  for (const row of rows) {
    const kind = ticks.get(row);
    if (kind === undefined) {
      folded.push(...run.values(), row);
      run.clear();
      after = row.key;
    } else {
      const count = (run.get(kind)?.count ?? 0) + 1;
      run.delete(kind);
      // The key stays while the run grows, and so does the row under the pointer.
      run.set(kind, { ...row, key: `${kind} after ${after}`, count });
    }
  }
  return [...folded, ...run.values()];
}

/** The rows that tick, with their kinds. */
function ticksIn(rows: readonly EventRow[]): ReadonlyMap<EventRow, string> {
  const ticks = new Map<EventRow, string>();
  const events = rows.filter(({ step, crash }) => step && !crash);
  for (const [kind, all] of Map.groupBy(events, kindOf)) {
    for (let end = tickCount, next = 0; end <= all.length; end++) {
      const start = end - tickCount;
      if (all[end - 1]!.atMs - all[start]!.atMs > tickSpanMs) continue;
      for (next = Math.max(next, start); next < end; next++) {
        ticks.set(all[next]!, kind);
      }
    }
  }
  return ticks;
}

function kindOf({ step, before }: EventRow): string {
  const { type, value = "" } = step!;
  return `${type}\n${stateText(before ?? value)}\n${stateText(value)}`;
}
