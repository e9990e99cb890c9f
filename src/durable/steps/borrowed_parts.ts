/**
 * The objects of a handler's context that its steps have returned. In a durable actor, the handler gets copies of them, so a
 * change to one would be lost. The journal notes which parts of a result they are, since a later run can't tell.
 *
 * @module
 */
import type { RunStep } from "../../api/durable_steps.ts";
import { isObject } from "../../wire/patch.ts";
import { objectsIn, objectsWhere } from "../../wire/values/parts.ts";
import type { StepRecord } from "./record.ts";

/** The handler whose steps run. */
export interface Lender {
  readonly context: object;
  /** Called before the handler gets these copies of parts of its context from that step. */
  borrowed(step: string, copies: Iterable<object>): void;
}

/** The positions of `objectsWhere` at which a result has objects of the context. */
export function borrowedIn(result: unknown, { context }: Lender): number[] {
  if (!isObject(result)) return [];
  const own = objectsIn(context);
  return [...objectsWhere(result, (part) => own.has(part)).keys()];
}

/** Returns a `step` that tells `lender` of those parts. */
export function lending(
  step: RunStep,
  record: StepRecord,
  lender: Lender,
): RunStep {
  return (name, work, policy) => {
    const result = step(name, work, policy);
    const tell = (value: unknown): void => {
      const positions = record.borrowed.get(name);
      if (!positions) return;
      const copies = objectsWhere(value, (_, at) => positions.has(at));
      lender.borrowed(name, copies.values());
    };
    // The handler gets the error through `result`.
    result.then(tell, () => {});
    return result;
  };
}
