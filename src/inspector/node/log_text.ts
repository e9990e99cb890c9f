/**
 * Joins the pieces of text that work has piped into a log, such as the tokens of a language model.
 *
 * @module
 */
import type { LogReader } from "../../durable/logs/reader.ts";
import type { DurableText } from "../watch/durable.ts";

/** The end of a longer text is shown, in characters. */
export const textCharsMax = 32_768;

/** Limits of one read, and the reads for one text. */
const readEntriesMax = 500, readCharsMax = 262_144, readsMax = 20;

/** Fields that have the text of a piece, in the streams of well-known libraries. */
const textFields = ["text", "delta", "textDelta", "content"] as const;

/** Returns undefined if none of the newest entries is text. */
export async function textOf(
  log: Pick<LogReader<unknown>, "part">,
): Promise<DurableText | undefined> {
  let text = "", before: number | undefined;
  for (let reads = 0; reads < readsMax; reads++) {
    const range = { before, last: readEntriesMax };
    const { entries, first } = await log.part(range, readCharsMax);
    const pieces = entries.flatMap(({ value }) => pieceOf(value) ?? []);
    if (reads === 0 && pieces.length === 0) return undefined;
    text = pieces.join("") + text;
    if (text.length > textCharsMax) break;
    before = entries[0]?.n;
    // Without entries, another pipe has emptied the log meanwhile.
    if (before === undefined || before <= first) return { text };
  }
  return { text: text.slice(-textCharsMax), isCut: true };
}

function pieceOf(value: unknown): string | undefined {
  const fields = typeof value === "object" && value !== null
    ? textFields.map((name) => Reflect.get(value, name))
    : [value];
  return fields.find((field) => typeof field === "string");
}
