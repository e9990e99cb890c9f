/**
 * Finds the fields that new actors of a machine have, and a stored one lacks. Only `durable check` does that, since it must
 * call a `context` function without the actor's input.
 *
 * @module
 */
import type { AnyActorRef, AnyMachineSnapshot, AnyStateMachine } from "xstate";
import { literalOf } from "../../statecharts/literal_context.ts";
import { newStandIn } from "../../statecharts/stand_in.ts";
import { isStepsMachine } from "../../statecharts/steps_machine.ts";
import { isPlainObject } from "../../wire/etf/term.ts";

/** The first contexts of each machine for made-up inputs. Only the names of their fields count. */
const samples = new WeakMap<AnyStateMachine, readonly unknown[]>();

/** Describes those of a loaded actor and its child machines. A schema has the last word on the top machine's context. */
export function* lackingFields(
  { machine, status, context, children }: AnyMachineSnapshot,
  hasSchema: boolean,
  owner = "It",
): Generator<string> {
  if (!machine || status !== "active" || isStepsMachine(machine)) return;
  if (!samples.has(machine)) samples.set(machine, samplesOf(machine));
  const [first = [], second = first] = samples.get(machine)!
    .map((sample) => pathsLacking(sample, context, "context"));
  // A load adds the top-level fields of an object, unless they were removed on purpose.
  const isAdded = (path: string): boolean =>
    !!literalOf(machine) && path.split(".").length === 2;
  for (const path of hasSchema ? [] : first) {
    if (second.includes(path) && !isAdded(path)) yield `${owner} lacks ${path}`;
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

/** An input with falsy fields and one with truthy ones, so that a field which only some inputs bring doesn't count. */
function samplesOf(machine: AnyStateMachine): readonly unknown[] {
  const context = literalOf(machine) ?? machine.config.context;
  if (typeof context !== "function") return [context];
  // With 0, a loop from one field to another by a third would never end.
  return [new Proxy({}, { get: () => NaN }), newStandIn()].flatMap((input) => {
    try {
      return [context({ input, self: newStandIn(), spawn: newStandIn() })];
    } catch {
      // It needs a real input, so it gives no sample.
      return [];
    }
  });
}

function pathsLacking(sample: unknown, own: unknown, path: string): string[] {
  if (!isPlainObject(sample) || !isPlainObject(own)) return [];
  return Object.entries(sample).flatMap(([key, value]) => {
    if (key in own) return pathsLacking(value, own[key], `${path}.${key}`);
    return value === undefined ? [] : [`${path}.${key}`];
  });
}
