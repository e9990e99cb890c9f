/**
 * Looks through the descendants of a parent for one that holds it up. It only reads their rows.
 *
 * @module
 */
import type { Waiting, WaitingReason } from "../../api/durable_waiting.ts";
import type { StoredActor } from "../../ports/store.ts";
import { partsOf } from "../format/message.ts";
import { type Outgoing, parseRecord } from "../format/record.ts";
import { storeReason } from "../store/health.ts";
import { type Hosting, reasonIn, recipientOf } from "./waiting.ts";
import { textOf, withText } from "./waiting_text.ts";

/** Rows that are read at once. Few, so that callers don't wait long for a connection. */
const PAGE = 32;

/** What is known of actors apart from their rows. */
export interface Surroundings {
  hostingOf(id: string): Hosting | undefined;
  /** Whether some node hosts its type, or that isn't known. */
  isHosted(id: string): boolean;
  /** Why the store fails for this actor alone, if it does. */
  storeErrorOf?(id: string): unknown;
}

export interface Search extends Surroundings {
  load(id: string): Promise<StoredActor | undefined>;
  /** Whether the search must end, although descendants are left. */
  isLate(): boolean;
  readonly descendantsMax: number;
  readonly wallMs: number;
}

interface Descendant {
  readonly path: readonly string[];
  /** What its parent can't deliver to it. */
  readonly undelivered: Outgoing | undefined;
}

type Stuck = NonNullable<Waiting["stuck"]>;

/** Adds the nearest descendant that is stuck. One that still retries counts only if there is no other. */
export async function withStuck(
  waiting: Waiting,
  stored: StoredActor | undefined,
  search: Search,
): Promise<Waiting> {
  if (!waiting.children) return waiting;
  const open = childrenOf([], stored);
  let stuck: Stuck | undefined, checked = 0;
  const isFound = (): boolean => stuck !== undefined && stuck.for !== "retry";
  while (!isFound() && !search.isLate()) {
    const end = Math.min(checked + PAGE, search.descendantsMax);
    const page = open.slice(checked, end);
    if (page.length === 0) break;
    const rows = await Promise.all(
      page.map(({ path }) => search.load(path.at(-1)!)),
    );
    checked += page.length;
    page.forEach((descendant, at) => {
      if (isFound()) return;
      const cause = causeOf(descendant, rows[at], search);
      if (cause && (!stuck || cause.for !== "retry")) stuck = cause;
      open.push(...childrenOf(descendant.path, rows[at]));
    });
  }
  const unchecked = isFound() ? 0 : open.length - checked;
  return withText({
    ...waiting,
    ...(stuck && { stuck }),
    ...(unchecked > 0 && { unchecked }),
  }, search.wallMs);
}

function childrenOf(
  path: readonly string[],
  stored: StoredActor | undefined,
): Descendant[] {
  if (!stored) return [];
  const { children = [], outbox } = parseRecord(stored.state).bookkeeping;
  const failing = new Map(
    outbox.flatMap((sent) => sent.error ? [[sent.to, sent]] : []),
  );
  return children.map(({ id }) => (
    { path: [...path, id], undelivered: failing.get(id) }
  ));
}

/** A child has no row before its start has arrived, or if it is in another store. */
function causeOf(
  { path, undelivered }: Descendant,
  stored: StoredActor | undefined,
  search: Search,
): Stuck | undefined {
  const id = path.at(-1)!, { wallMs } = search;
  const because = (reason: WaitingReason, text = textOf(reason, wallMs)) => (
    { ...reason, path, text }
  );
  const record = stored && parseRecord(stored.state);
  const own = reasonIn(id, stored, record, wallMs, search.hostingOf(id));
  if (own.for === "operator" || own.for === "version") return because(own);
  if (!search.isHosted(id)) {
    const reason = { for: "node", atMs: stored?.dueAtMs || wallMs } as const;
    return because(reason, `No node hosts ${partsOf(id)[0]}`);
  }
  const error = search.storeErrorOf?.(id);
  if (error !== undefined) {
    return because({ for: "store", error: storeReason(error) });
  }
  if (undelivered) {
    const text = `Its parent can't deliver to it: ${undelivered.error}`;
    return because(recipientOf(undelivered), text);
  }
  const unsent = record?.bookkeeping.outbox.find(({ to, error }) =>
    // Its own children are looked at later, which finds the cause itself.
    error && !record.bookkeeping.children?.some((child) => child.id === to)
  );
  if (unsent) return because(recipientOf(unsent));
  return own.for === "node" || own.for === "retry" ? because(own) : undefined;
}
