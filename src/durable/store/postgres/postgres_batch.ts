/**
 * A batch of appends as the arguments of `durable_append`.
 *
 * States are JSON already. Escaping them again, and parsing that, would take much of the time of an append. So the fields of
 * all rows are joined by a separator that none of them contains.
 *
 * @module
 */
import { type AppendRow, DataRefused } from "../append_rows.ts";

/** The fields of a row and their types, in the order of `fieldsOf`. */
const columns: readonly (readonly [name: keyof AppendRow, type: string])[] = [
  ["id", "text"],
  ["seq", "bigint"],
  ["state", "text"],
  ["status", "text"],
  ["value", "text"],
  ["writer", "text"],
  ["due", "bigint"],
  ["changed", "bigint"],
  ["count", "bigint"],
  ["steps", "text"],
  ["lease", "text"],
  ["stamp", "text"],
  ["claims", "boolean"],
];

type Field = string | number | boolean | null | undefined;

function fieldsOf(row: AppendRow): readonly Field[] {
  return [
    row.id,
    row.seq,
    row.state,
    row.status,
    row.value,
    row.writer,
    row.due,
    row.changed,
    row.count,
    row.steps,
    row.lease,
    row.stamp,
    row.claims,
  ];
}

/** SQL for the table `a` of the rows whose fields are in the array `fields`, in their order. */
export const rowsOfFields: string = `(SELECT ${
  columns.map(([name, type], at) => `fields[at + ${at}]::${type} AS ${name}`)
    .join(", ")
} FROM generate_series(1, cardinality(fields), ${columns.length}) AS at OFFSET 0) AS a`;

/** JSON never contains these characters, and other text seldom does. */
const SEPARATOR = "\x1f", NULL = "\x1e";

/**
 * Returns the new rows, the changed rows, their separator, their text for NULL, and as JSON what rows write to other tables.
 *
 * @throws {DataRefused} If the driver would change a text.
 */
export function batchArguments(
  rows: readonly AppendRow[],
): readonly (string | null)[] {
  const added: Field[] = [], changed: Field[] = [];
  let isPlain = true;
  for (const row of rows) {
    for (const field of fieldsOf(row)) {
      (row.seq === 0 ? added : changed).push(field);
      if (typeof field !== "string") continue;
      if (field === NULL || field.includes(SEPARATOR)) isPlain = false;
      if (field.isWellFormed()) continue;
      throw new DataRefused(
        `Cannot store ${
          JSON.stringify(row.id)
        }: it contains half a surrogate pair`,
      );
    }
  }
  const unique = isPlain ? "" : crypto.randomUUID();
  const separator = SEPARATOR + unique, none = NULL + unique;
  const join = (fields: readonly Field[]): string =>
    fields.map((field) => field ?? none).join(separator);
  const others = rows.filter(writesOthers).map((row) => ({
    ...row,
    state: undefined,
    steps: undefined,
  }));
  return [
    join(added),
    join(changed),
    separator,
    none,
    others.length > 0 ? JSON.stringify(others) : null,
  ];
}

function writesOthers(row: AppendRow): boolean {
  return row.status === "deleted" ||
    (row.consumed ?? row.sent ?? row.receipts ?? row.receiptsKept ??
        row.ticketsEnded ?? row.tickets ?? row.terms) !== undefined;
}
