/**
 * How `rookery durable` reads and prints the steps of a function.
 *
 * @module
 */
import type { Waiting } from "../api/durable_waiting.ts";
import { type Hosting, waitingOf } from "../durable/operate/waiting.ts";
import { progressOf } from "../durable/steps/statuses.ts";
import { loadWhole } from "../durable/store/backlog_reads.ts";
import { LogAccess } from "../durable/store/log_access.ts";
import { hasLogs } from "../durable/store/abilities.ts";
import type { DurableStore } from "../ports/store.ts";
import { printable } from "../protocol/general/reason.ts";
import { timeText } from "./durable/text.ts";
import { tableLines } from "./table.ts";

/** What an actor waits for, with its steps. Those in `wanted` are listed however many there are. */
export async function waitingIn(
  store: DurableStore,
  id: string,
  hosting?: Hosting,
  wanted?: readonly string[],
): Promise<Waiting> {
  const stored = await loadWhole(store, id);
  const logs = hasLogs(store) ? new LogAccess(store) : undefined;
  const steps = await progressOf(id, stored, logs, { wanted });
  return waitingOf(id, stored, Date.now(), hosting, steps);
}

/** A table of the steps, after an empty line. An actor without steps has no lines. */
export function stepLines(
  { steps = [], stepsOmitted, stepsError }: Waiting,
): readonly string[] {
  if (stepsError) return [`Its steps can't be read: ${printable(stepsError)}`];
  if (steps.length === 0) return [];
  const nowMs = Date.now();
  const hasMany = steps.some(({ work }) => work !== steps[0]!.work);
  const rows = steps.map((step) => {
    const { name, work, status, attempt, attempts, error } = step;
    const atMs = step.atMs ?? step.sinceMs;
    return [
      hasMany ? `${work}: ${name}` : name,
      step.isFinal ? "failed, final" : status,
      attempts ? `${attempt} of ${attempts}` : attempt,
      atMs === undefined ? "" : timeText(Math.floor(atMs), nowMs),
      error,
    ];
  });
  return [
    "",
    ...tableLines(["step", "status", "attempt", "time", "error"], rows),
    ...(stepsOmitted ? [`${stepsOmitted} earlier steps are left out`] : []),
  ];
}
