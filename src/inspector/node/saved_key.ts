/**
 * Reads the last save of a key from its row. It runs none of the machine's code, so it also shows an incompatible state.
 *
 * @module
 */
import { parseRecord } from "../../durable/format/record.ts";
import { delayNameOf } from "../../xstate/timer_steps.ts";
import type { StoredActor } from "../../ports/store.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { restore } from "../../wire/values/decode.ts";
import type { References } from "../../wire/values/encode.ts";
import type { Json, StateValue } from "../watch/frame.ts";
import { placeholder } from "../watch/json_placeholder.ts";
import { jsonOf } from "../watch/json_value.ts";
import type { SavedKey } from "../watch/keyed.ts";
import { storedWaiters } from "../../durable/operate/waiting.ts";
import { countsOf } from "../../xstate/postpone/counts.ts";

/** A key may have thousands of children, each with a timer. */
const timersMax = 20;

/** Returns null if the key has no row, or was deleted. */
export function savedKeyOf(
  row: StoredActor | undefined,
  references: References,
): SavedKey | null {
  const machine = row && parseRecord(row.state).machine;
  if (!machine) return null;
  const { value = {}, status, context } = machine.snapshot;
  const postponed = countsOf(storedWaiters(machine));
  return {
    value: value as StateValue,
    status: status === "done" ? "done" : "active",
    context: contextOf(context, references),
    timers: machine.timers.toSorted((a, b) => a.dueAtMs - b.dueAtMs)
      .slice(0, timersMax).map(({ from, event: { type }, dueAtMs }) => {
        const name = delayNameOf(type) ?? type;
        const child = decodeURIComponent(from.slice(1));
        return { name: child ? `${child}: ${name}` : name, atMs: dueAtMs };
      }),
    ...postponed.length > 0 && { postponed },
    ...row.dueAtMs !== null && { dueAtMs: row.dueAtMs },
  };
}

function contextOf(stored: unknown, references: References): Json {
  try {
    return jsonOf(restore(stored, references));
  } catch (error) {
    // For example, it has an instance of a class that is no longer registered.
    return placeholder(reasonOf(error));
  }
}
