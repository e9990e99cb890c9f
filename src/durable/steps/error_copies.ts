/**
 * Rule 4: a replay takes the same way or stops. A later run gets a copy of an error, which may lack a class or a field. If
 * the function then omits a step that it has called before, it has strayed.
 *
 * @module
 */
import type { Call, Outcome, StepRecord } from "./record.ts";

export type Names = Pick<ReadonlySet<string>, "has">;

/** Follows one run. */
export class StrayWatch {
  readonly #record: StepRecord;
  readonly #called: Names;
  /** The first lossy copy that the run has got, and the calls that must follow. The next one is last. */
  #copy: { readonly name: string; readonly calls: Call[] } | undefined;

  constructor(record: StepRecord, called: Names) {
    this.#record = record;
    this.#called = called;
  }

  /** The step that the function must still call after a lossy copy. */
  get missing(): string | undefined {
    return this.#copy && firstMissing(this.#copy.calls, this.#called)?.name;
  }

  /** The function gets an outcome that an earlier run has stored. */
  replayed({ name, about, at }: Outcome): void {
    if (!about?.isLossy || this.#copy) return;
    const calls = [...this.#record.calls.values()]
      .filter(({ before, isLoose }) => before > at && !isLoose);
    this.#copy = { name, calls: calls.reverse() };
  }

  /** Says how the run has strayed. `held` are the steps that it wants to start. */
  errorOf(held: readonly string[], placeOf: (step: string) => string): Error {
    const instead = held.findLast((name) => !this.#record.calls.has(name));
    const before = JSON.stringify(this.missing);
    const now = instead === undefined
      ? "doesn't"
      : `calls ${JSON.stringify(instead)}`;
    return new Error(
      `${placeOf(this.#copy!.name)} has failed, ` +
        `and with a copy of its error the function takes another way: it called ${before}, and now ${now}. ` +
        "Test the error's name or register its class, then call retry()",
    );
  }
}

/** Removes the calls that were made from the end of `calls`, and returns the one that is last then. */
export function firstMissing(calls: Call[], called: Names): Call | undefined {
  while (calls.length > 0 && called.has(calls.at(-1)!.name)) calls.pop();
  return calls.at(-1);
}

/** Whether a decoded value has the classes and the fields of its original. It has no cycles. */
export function isWholeCopy(copy: unknown, original: unknown): boolean {
  if (Object.is(copy, original)) return true;
  if (Object(copy) !== copy || Object(original) !== original) return false;
  const a = copy as Record<PropertyKey, unknown>, b = original as typeof a;
  try {
    return Object.getPrototypeOf(a) === Object.getPrototypeOf(b) &&
      Reflect.ownKeys(b).every((key) => isWholeCopy(a[key], b[key]));
  } catch {
    // A getter has thrown, so nobody knows what the copy lacks.
    return false;
  }
}
