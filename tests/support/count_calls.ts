/**
 * Counts work instead of timing it, so that a test of a cost passes on any machine.
 *
 * @module
 */

/** Runs `work`, and returns the arguments of each call of a method meanwhile. */
export async function callsOf<Owner extends object>(
  owner: Owner,
  name: keyof Owner,
  work: () => unknown,
): Promise<readonly (readonly unknown[])[]> {
  const method = owner[name] as (...given: unknown[]) => unknown;
  const calls: unknown[][] = [];
  owner[name] = function (this: unknown, ...given: unknown[]) {
    calls.push(given);
    return method.apply(this, given);
  } as never;
  try {
    await work();
  } finally {
    owner[name] = method as never;
  }
  return calls;
}
