/**
 * Joins the pieces of text that work has piped into a log, such as the tokens of a language model.
 *
 * @module
 */
import type { Log } from "../../api/durable_logs.ts";
import { type DurableText, logPage } from "../watch/durable.ts";

/** The end of a longer text is shown, in characters. */
export const textCharsMax = 32_768;

/** Entries in one read, and the most that are read for one text. */
const readEntries = 500, entriesMax = 10_000;

/** Fields that have the text of a piece, in the streams of well-known libraries. */
const textFields = ["text", "delta", "textDelta", "content"] as const;

/** Returns undefined if none of the newest entries is text. */
export async function textOf(
  log: Pick<Log, "read">,
): Promise<DurableText | undefined> {
  let text = "", before: number | undefined;
  // The first read is small, because entries that aren't text can be large.
  for (let last = logPage, count = 0; count < entriesMax; last = readEntries) {
    const entries = await log.read({ before, last });
    const pieces = entries.flatMap(({ value }) => pieceOf(value) ?? []);
    if (count === 0 && pieces.length === 0) return undefined;
    text = pieces.join("") + text;
    if (text.length > textCharsMax) break;
    if (entries.length < last || entries[0]!.isFirst) return { text };
    before = entries[0]!.n;
    count += entries.length;
  }
  return { text: text.slice(-textCharsMax), isCut: true };
}

function pieceOf(value: unknown): string | undefined {
  const fields = typeof value === "object" && value !== null
    ? textFields.map((name) => Reflect.get(value, name))
    : [value];
  return fields.find((field) => typeof field === "string");
}
