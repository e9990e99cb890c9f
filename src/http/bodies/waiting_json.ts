/**
 * What a durable actor waits for, with the field names of REST and of commands.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import {
  waitingTexts,
  withoutUrlPasswords,
} from "../../protocol/general/password.ts";

export function waitingJson(
  stored: Waiting,
): Readonly<Record<string, unknown>> {
  // Stored errors may have passwords.
  const waiting = withoutUrlPasswords(stored, waitingTexts);
  const { step, steps, stuck } = waiting;
  return renamed({
    ...waiting,
    ...(step && { step: renamed(step) }),
    ...(steps && { steps: steps.map(renamed) }),
    ...(stuck && { stuck: renamed(stuck) }),
  });
}

function renamed(fields: object): Readonly<Record<string, unknown>> {
  return Object.fromEntries(
    Object.entries(fields).map(([field, value]) => [
      field.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`),
      value,
    ]),
  );
}
