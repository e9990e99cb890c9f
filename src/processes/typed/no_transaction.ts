/**
 * Refuses a transaction that a method can't join. Its effect would otherwise outlive a rollback, unnoticed.
 *
 * @module
 */

/** @throws {TypeError} If `options` has a transaction, or is one. */
export function refuseTransaction(options: unknown): void {
  const { transaction, query } = (options ?? {}) as Record<string, unknown>;
  const isClient = typeof options === "function" || typeof query === "function";
  if (transaction === undefined && !isClient) return;
  throw new TypeError(
    "Only create and enqueue of a durable actor can join a transaction, given as { transaction }. Use one of them, or make this call after your commit",
  );
}
