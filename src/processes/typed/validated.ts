/**
 * Checks values with the schemas that users pass in.
 *
 * @module
 */
import type { StandardSchema } from "../../api/actors.ts";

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

/** Returns the value as the schema returns it, or its problems, each with its place. */
export function check(
  value: unknown,
  schema: StandardSchema,
): { readonly value?: unknown; readonly problems?: readonly string[] } {
  const result = schema["~standard"].validate(value) as {
    readonly value?: unknown;
    readonly issues?: readonly Issue[];
  };
  if (result instanceof Promise) {
    // Zod returns a rejected promise if a transform throws, which would end the process.
    result.catch(() => {});
    throw new TypeError(
      "Cannot use an asynchronous schema, or one that throws",
    );
  }
  if (!result.issues) return { value: result.value };
  const problems = result.issues.map(({ message, path = [] }) => {
    const keys = path.map((step) => typeof step === "object" ? step.key : step);
    return keys.length === 0 ? message : `${keys.join(".")}: ${message}`;
  });
  return { problems };
}
