/**
 * Checks values with the schemas that users pass in.
 *
 * @module
 */
import type { StandardSchema } from "./actors.ts";
import { hostError } from "./host_error.ts";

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
  const standard = schema["~standard"];
  const result = zodResult(value, schema) ?? standard.validate(value);
  if (!isPromise(result)) return checkedOf(result);
  // Zod returns a rejected promise if a transform throws, which would end the process.
  Promise.resolve(result).catch(() => {});
  throw hostError(
    new TypeError(
      `The schemas of host and spawn must be synchronous, but this one, of ${standard.vendor}, has returned a promise. ` +
        "Yup's always do, and Zod's do if a transform throws. Only serve takes an asynchronous schema",
    ),
  );
}

/** Checks a value with a schema that may be asynchronous. Returns a promise only if the schema does. */
export function checkLater(
  value: unknown,
  schema: StandardSchema,
): Checked | Promise<Checked> {
  const zod = zodOf(schema);
  if (zod.safeParseAsync) {
    return zod.safeParseAsync(value).then(({ data, error }) =>
      checkedOf({ value: data, issues: error?.issues })
    );
  }
  const result = schema["~standard"].validate(value);
  return isPromise(result)
    ? Promise.resolve(result).then(checkedOf)
    : checkedOf(result);
}

/**
 * Zod's `validate` begins with a synchronous run, and abandons the promise of a refinement in it. If that promise
 * rejects, the process ends. These members don't abandon it.
 */
interface Zod {
  safeParseAsync?(
    value: unknown,
  ): Promise<{ data?: unknown; error?: { issues: unknown } }>;
  readonly _zod?: {
    run?(
      payload: object,
      context: object,
    ): { value?: unknown; issues?: readonly unknown[] };
  };
}

function zodOf(schema: StandardSchema): Zod {
  return schema["~standard"].vendor === "zod" ? schema as Zod : {};
}

/** A valid value or a promise, from Zod 4. Otherwise undefined, and `validate` has to word the problems. */
function zodResult(value: unknown, schema: StandardSchema): unknown {
  try {
    // Without `async` in the context, the result is a promise only if a function of the schema returns one.
    const result = zodOf(schema)._zod?.run?.({ value, issues: [] }, {});
    if (isPromise(result)) return result;
    if (result?.issues?.length === 0) return { value: result.value };
  } catch (error) {
    // As `validate` does.
    return Promise.reject(error);
  }
}

/** Not `instanceof`: under Jest, a promise may come from another realm. */
export function isPromise(value: unknown): value is PromiseLike<unknown> {
  return typeof (value as Promise<unknown> | undefined)?.then === "function";
}

/** Takes what the `validate` of a schema has returned or resolved to. */
function checkedOf(result: unknown): Checked {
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
