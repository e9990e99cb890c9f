/**
 * Puts an event into the inbox of an actor, perhaps within a transaction of the program.
 *
 * @module
 */
import type { EnqueueOptions } from "../../api/durable.ts";
import type { DurableStore, RunStatement } from "../../ports/store.ts";
import { encodeInboxEvent } from "../format/inbox_event.ts";

/** Characters of an event. A node reads many at once. */
const LENGTH_MAX = 1_000_000;

/** PostgreSQL's code for a statement that needs a transaction. */
const NO_TRANSACTION = "25P01";

/** @throws {TypeError | RangeError} If the store or the options don't allow it. Nothing is stored then. */
export async function enqueue(
  store: DurableStore,
  to: string,
  event: string,
  options: EnqueueOptions,
): Promise<void> {
  const { transaction, ...unknown } = options;
  // Otherwise a client in the wrong place would go unnoticed, and the event would outlive a rollback.
  if (
    ("transaction" in options
      ? transaction === undefined
      : Object.getPrototypeOf(options) !== Object.prototype) ||
    Object.keys(unknown).length > 0
  ) {
    throw new TypeError(
      "Invalid options for enqueue: pass { transaction: client }, or nothing",
    );
  }
  if (event.length > LENGTH_MAX) {
    throw new RangeError(
      `Cannot enqueue an event with ${event.length} characters: the limit is ${LENGTH_MAX}`,
    );
  }
  const text = encodeInboxEvent("enqueue", event);
  const letter = { to, body: await store.sealText?.(text) ?? text };
  if (transaction === undefined) {
    if (store.addLetter) return await store.addLetter(letter);
    throw new TypeError("Cannot enqueue: this store has no inboxes. Use ask");
  }
  if (store.addLetterWithin) {
    const run = runnerOf(transaction);
    await requireTransaction(run);
    return await store.addLetterWithin(letter, run);
  }
  throw new TypeError(
    "Cannot enqueue within a transaction: only the PostgreSQL store can do that. Call ask with an id after your commit",
  );
}

/** A pool, or an ORM's root object, runs statements just as its transactions do. The event would outlive a rollback then. */
async function requireTransaction(run: RunStatement): Promise<void> {
  try {
    // Fails outside a transaction. Every role may take this lock, and no other statement waits for it.
    await run("LOCK TABLE pg_catalog.pg_am IN ACCESS SHARE MODE", []);
  } catch (cause) {
    // Some libraries wrap the error of their driver.
    const error = Object(cause);
    const codes = [error.code, error.cause?.code, error.original?.code];
    if (!codes.includes(NO_TRANSACTION)) throw cause;
    throw new TypeError(
      "Invalid transaction: its statements run outside of one. Pass the client on which you ran BEGIN, not a pool",
      { cause },
    );
  }
}

function runnerOf(transaction: EnqueueOptions["transaction"]): RunStatement {
  // The transactions of some libraries are functions with methods, and take other arguments.
  const run = typeof transaction === "function"
    ? Object.keys(transaction).length === 0 && transaction
    : typeof transaction?.query === "function" &&
      transaction.query.bind(transaction);
  return (text, values) => {
    const done = run ? run(text, values) : undefined;
    if (typeof done?.then === "function") return done;
    throw new TypeError(
      "Invalid transaction: pass a client of pg, or a function (text, values) that runs the statement and returns its promise",
    );
  };
}
