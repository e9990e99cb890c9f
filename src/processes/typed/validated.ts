/**
 * Checks values with the schemas that users pass in.
 *
 * @module
 */
import type { StandardSchema } from "../../api/actors.ts";
import { hostError } from "./request_errors.ts";

/** The value as the schema returns it, or its problems, each with its place. */
export interface Checked {
  readonly value?: unknown;
  readonly problems?: readonly string[];
}

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[];
}

/**
 * Returns the event as the schema returns it.
 *
 * @throws {TypeError} If it doesn't match.
 */
export function validated<Event extends { readonly type: string }>(
  event: Event,
  schema: StandardSchema,
): Event {
  const result = check(event, schema);
  // Copied, since a request adds `reply` and a schema may return the same object each time.
  if (!result.problems) return { ...result.value as Event };
  const type = JSON.stringify(event.type);
  throw new TypeError(`Invalid event ${type}: ${result.problems.join("; ")}`);
}

/**
 * Checks a value where nothing can wait.
 *
 * @throws {TypeError} If the schema is asynchronous.
 */
export function check(value: unknown, schema: StandardSchema): Checked {
  const standard = schema["~standard"], result = standard.validate(value);
  // Not `instanceof`: under Jest, a promise may come from another realm.
  if (typeof (result as Promise<unknown>).then !== "function") {
    return checkedOf(result);
  }
  // Zod returns a rejected promise if a transform throws, which would end the process.
  Promise.resolve(result).catch(() => {});
  throw hostError(
    new TypeError(
      `The schemas of host and spawn must be synchronous, but this one, of ${standard.vendor}, has returned a promise. ` +
        "Yup's always do, and Zod's do if a transform throws. Only serve takes an asynchronous schema",
    ),
  );
}

/** Takes what the `validate` of a schema has returned or resolved to. */
export function checkedOf(result: unknown): Checked {
  const { value, issues } = result as {
    readonly value?: unknown;
    readonly issues?: readonly Issue[];
  };
  if (!issues) return { value };
  const problems = issues.map(({ message, path = [] }) => {
    const keys = path.map((step) => typeof step === "object" ? step.key : step);
    return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
  });
  return { problems };
}
