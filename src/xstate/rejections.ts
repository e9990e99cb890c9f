/**
 * Promises that a program's function returns where nothing awaits them. An unhandled rejection would end the process.
 *
 * @module
 */

/** Passes the rejection on if `result` is a promise. Not for any object with `then`: that would run the query of a query builder. */
export function onRejection(
  result: unknown,
  failed: (error: unknown) => void,
): void {
  if (result instanceof Promise) result.catch(failed);
}

/** Calls the program, and passes on what that throws or rejects with. */
export function callSafely(
  call: () => unknown,
  failed: (error: unknown) => void,
): void {
  try {
    onRejection(call(), failed);
  } catch (error) {
    failed(error);
  }
}

/** For a value that may be a promise where none is allowed. The caller reports that mistake in place of the rejection. */
export function abandon(refused: unknown): void {
  onRejection(refused, () => {});
}

/** Returns the result of a function that nobody awaits, such as a guard. Throws for a promise or anything else with `then`. */
export function verdictOf<Value>(result: Value, refusal: string): Value {
  const then = (result as Partial<PromiseLike<unknown>> | undefined)?.then;
  if (typeof then !== "function") return result;
  abandon(result);
  throw new TypeError(refusal);
}
