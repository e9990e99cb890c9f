/**
 * Tables in plain text.
 *
 * @module
 */
import { printable } from "../protocol/general/reason.ts";

export type Cell = string | number | boolean | undefined;

/** Formats a table: the header in capitals, then the rows. Escapes control characters, since cells may hold remote names. */
export function tableLines(
  columns: readonly string[],
  rows: readonly (readonly Cell[])[],
): readonly string[] {
  const texts = [
    columns.map((column) => column.toUpperCase()),
    ...rows.map((row) => row.map((cell) => printable(String(cell ?? "")))),
  ];
  const widths = columns.map((_, index) =>
    texts.reduce((most, row) => Math.max(most, row[index]?.length ?? 0), 0)
  );
  return texts.map((row) =>
    row.map((text, index) => text.padEnd(widths[index]!)).join("  ").trimEnd()
  );
}
