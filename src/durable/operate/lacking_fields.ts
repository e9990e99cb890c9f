/**
 * Lists for `durable check` the fields that new actors of a machine have, and a stored one lacks.
 *
 * @module
 */
import type { AnyActorRef, AnyMachineSnapshot } from "xstate";
import { literalOf } from "../../statecharts/literal_context.ts";
import { lackingPaths } from "../../statecharts/missing_fields.ts";
import { isStepsMachine } from "../../statecharts/steps_machine.ts";

/** Describes those of a loaded actor and its child machines. A schema has the last word on the top machine's context. */
export function* lackingFields(
  { machine, status, context, children }: AnyMachineSnapshot,
  hasSchema: boolean,
  owner = "It",
): Generator<string> {
  if (!machine || status !== "active" || isStepsMachine(machine)) return;
  // A load adds the top-level fields of an object, unless they were removed on purpose.
  const isAdded = (path: string): boolean =>
    !!literalOf(machine) && path.split(".").length === 2;
  for (const path of hasSchema ? [] : lackingPaths(machine, context)) {
    if (!isAdded(path)) yield `${owner} lacks ${path}`;
  }
  for (const child of Object.values<AnyActorRef>(children)) {
    const name = typeof child.src === "string" ? ` "${child.src}"` : "";
    yield* lackingFields(
      Object(child.getSnapshot()),
      false,
      `Its child${name}`,
    );
  }
}
