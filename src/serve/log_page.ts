/**
 * The entries for one `log` call, within a budget, so that a page can't exhaust the server's memory.
 *
 * @module
 */
import type { LogEntry, LogRange } from "../api/durable_logs.ts";
import type { LogReader } from "../durable/logs/reader.ts";
import type { Result, ShownEntry } from "../protocol/served.ts";
import { jsonText } from "./json.ts";
import { Refusal } from "./refusal.ts";
import type { AskOptions } from "../api/actors.ts";

/** Characters that are read at once. A client that takes parts gets its answer once it has as many. */
const PART_CHARS = 2 * 2 ** 20;

/** Characters of the answer to any other client. Beyond them, the call is refused. */
const WHOLE_CHARS_MAX = 16 * 2 ** 20;

/** Limits of the reads for a part and for a whole answer. Only hidden entries take so many. */
const PART_READS_MAX = 32, WHOLE_READS_MAX = 1_024;

/** While entries are hidden, each read takes twice as many, up to this number. */
const READ_ENTRIES_MAX = 1_000;

export interface WantedPage extends Omit<LogRange, keyof AskOptions> {
  readonly inParts?: boolean | undefined;
}

export async function readLogPage(
  log: LogReader,
  view: (entries: readonly LogEntry[]) => ShownEntry[],
  { last, limit = last ?? 100, after, before, inParts }: WantedPage,
  timeoutMs: number,
  turn?: () => Promise<void> | undefined,
): Promise<Result> {
  const isBackwards = last !== undefined ||
    (before !== undefined && after === undefined);
  let entries: ShownEntry[] = [], chars = 0, first = 0;
  // A short page tells the client that the log ends there, so others take the place of hidden entries.
  for (let reads = 0; entries.length < limit; reads++) {
    const size = Math.min(limit * 2 ** reads, READ_ENTRIES_MAX);
    const count = { [isBackwards ? "last" : "limit"]: size };
    if (inParts && (chars >= PART_CHARS || reads === PART_READS_MAX)) {
      const left = { [isBackwards ? "last" : "limit"]: limit - entries.length };
      return { entries, first, rest: { after, before, ...left } };
    }
    if (reads === WHOLE_READS_MAX) {
      throw new Refusal(
        "invalid",
        "This range has too many hidden entries. Narrow it, or read it with inParts",
      );
    }
    await turn?.();
    const part = await log.part(
      { after, before, timeoutMs, ...count },
      PART_CHARS,
    );
    // Entries of an earlier pipe must not stand before those of a later one.
    if (!isBackwards) {
      first = part.first;
      entries = entries.filter(({ n }) => n >= first);
    }
    if (part.entries.length === 0) break;
    if (isBackwards) before = part.entries[0]!.n;
    else after = part.entries.at(-1)!.n;
    const viewed = view(part.entries), room = limit - entries.length;
    const shown = isBackwards ? viewed.slice(-room) : viewed.slice(0, room);
    entries = isBackwards ? [...shown, ...entries] : [...entries, ...shown];
    for (const entry of shown) chars += jsonText(entry).length;
    if (!inParts && chars > WHOLE_CHARS_MAX) {
      throw new Refusal(
        "invalid",
        `These entries have more than ${WHOLE_CHARS_MAX} characters. Ask for fewer, or read them with inParts`,
      );
    }
  }
  return inParts ? { entries, first } : { entries };
}
