/**
 * What a durable actor waits for, with the field names of REST and of commands.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";

export function waitingJson(
  waiting: Waiting,
): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(waiting).map((
      [field, value],
    ) => [field.replace(/Ms$/, "_ms"), value]),
  );
}
