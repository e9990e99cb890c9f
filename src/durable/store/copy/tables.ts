/**
 * What a copy takes along, and what it needs of a database.
 *
 * @module
 */
import type { Row } from "../sql/sql.ts";

/**
 * The columns that both databases have. Rows are read in the order of the first column, and only the last one can be large.
 * A test fails if a table or a column is neither here nor among its exceptions.
 */
export const copiedColumns: Readonly<Record<string, string>> = {
  durable_actor:
    "id seq status value due writer changed steps holder lost stamp since state",
  durable_history: "id last steps",
  durable_inbox: "number recipient due body",
  durable_receipt: "id key n expires body",
  durable_term: "id field status term value",
  durable_ticket: "id work queue number lease due key",
  durable_ledger: "name version body",
  durable_log: "id name first last start lease generation",
  durable_entry: "id name n body",
  durable_run: "id name run outcome prior",
  durable_floor: "n log",
  // The first node on the target revokes the leases of dead nodes, and continues their work as after any crash.
  durable_lease: "id renewals about",
};

/** A single connection. Everything but `begin` must be called within a transaction. */
export interface CopyConnection extends AsyncDisposable {
  /** A transaction that reads sees a single moment. One that writes keeps other writers out. */
  begin(purpose: "read" | "write"): Promise<void>;
  query(text: string): Promise<readonly Row[]>;
  /** Empty if the table doesn't exist. */
  columnsOf(table: string): Promise<readonly string[]>;
  /** Yields all rows, a few megabytes at a time. `selected` has the SQL for each column. */
  read(
    table: string,
    selected: Readonly<Record<string, string>>,
  ): AsyncIterable<readonly Row[]> | Iterable<readonly Row[]>;
  /** Runs `work`, which inserts all rows. No trigger changes them. */
  load(work: () => Promise<void>): Promise<void>;
  insert(table: string, rows: readonly Row[]): Promise<void>;
}

export function selectList(selected: Readonly<Record<string, string>>): string {
  return Object.entries(selected).map(([name, text]) => `${text} AS ${name}`)
    .join();
}
