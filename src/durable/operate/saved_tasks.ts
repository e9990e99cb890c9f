/**
 * Reads from the row of a saved actor when it has something to do without a call.
 *
 * @module
 */
import { DUE_NOW } from "../format/codes.ts";
import { parseRecord } from "../format/record.ts";
import { childrenIn } from "../../statecharts/stored_machine.ts";
import { NEVER_MS } from "../../statecharts/timers.ts";

/** Takes the text of a row. Returns a time of the wall clock, `DUE_NOW`, or null for never. */
export function firstTaskAtMs(text: string): number | null {
  const record = parseRecord(text), { machine, bookkeeping } = record;
  if (!machine) return null;
  const isBusy = "present" in record || bookkeeping.unconfirmed?.length ||
    childrenIn(machine.snapshot).some(([, { effectId }]) =>
      effectId !== undefined
    );
  if (isBusy) return DUE_NOW;
  const atMs = machine.timers.reduce(
    (first, { dueAtMs }) => Math.min(first, dueAtMs),
    NEVER_MS,
  );
  return atMs === NEVER_MS ? null : Math.ceil(atMs);
}
