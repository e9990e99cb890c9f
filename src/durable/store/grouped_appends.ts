/**
 * Groups appends, so that one transaction and one disk sync serve many actors.
 *
 * @module
 */
import type { Append, DurableStore } from "../../ports/store.ts";
import { DataRefused } from "./append_rows.ts";

/** Limits of one transaction, which keep its duration and the size of its message small. */
export interface GroupLimits {
  readonly appendsMax: number;
  /** Characters of state. */
  readonly stateLengthMax: number;
}

/** Appends from which on a group is worth a transaction beside another one. */
const GROUP_MIN = 16;

interface Waiting {
  readonly append: Append;
  readonly done: PromiseWithResolvers<boolean>;
}

/**
 * Returns a function that appends to `store`. What arrives during an append waits, and then goes into the next one
 * together. It resolves to whether the store accepted the append, and rejects if the outcome is unknown.
 *
 * With `appendsOverlap`, many appends make two groups, so that the node prepares one while the database writes the other.
 */
export function groupAppends(
  store: Pick<DurableStore, "append" | "appendsOverlap">,
  limits: GroupLimits = { appendsMax: 512, stateLengthMax: 4_000_000 },
): (append: Append) => Promise<boolean> {
  let waiting: Waiting[] = [];
  let writing = 0, isPlanned = false;

  const write = (): void => {
    isPlanned = false;
    const mayOverlap = store.appendsOverlap &&
      waiting.length >= GROUP_MIN * (2 - writing);
    if (waiting.length === 0 || writing >= (mayOverlap ? 2 : 1)) return;
    const share = mayOverlap && writing === 0 ? waiting.length >> 1 : Infinity;
    const [group, later] = split(waiting, {
      ...limits,
      appendsMax: Math.min(share, limits.appendsMax),
    });
    waiting = later;
    writing++;
    void writeGroup(store, group).then(() => {
      writing--;
      write();
    });
    write();
  };

  return (append) => {
    const problem = problemOf(append);
    if (problem !== undefined) return Promise.reject(new DataRefused(problem));
    const done = Promise.withResolvers<boolean>();
    waiting.push({ append, done });
    // Other appends of this turn join the group.
    if (!isPlanned) void Promise.resolve().then(write);
    isPlanned = true;
    return done.promise;
  };
}

/** If the store works and the group fails, writes its halves apart, so that a bad row fails alone. */
async function writeGroup(
  store: Pick<DurableStore, "append">,
  group: readonly Waiting[],
): Promise<void> {
  try {
    const accepted = await store.append(group.map(({ append }) => append));
    group.forEach(({ done }, index) => done.resolve(accepted[index]!));
  } catch (error) {
    const works = await store.append([]).then(() => true, () => false);
    if (works && group.length > 1) {
      const half = group.length >> 1;
      await writeGroup(store, group.slice(0, half));
      await writeGroup(store, group.slice(half));
    } else {
      const isMisleading = !works && error instanceof DataRefused;
      const reason = isMisleading
        ? new Error(error.message, { cause: error.cause })
        : error;
      for (const { done } of group) done.reject(reason);
    }
  }
}

/** Takes a group from the front. Each actor is in it at most once. */
function split(
  waiting: readonly Waiting[],
  { appendsMax, stateLengthMax }: GroupLimits,
): [group: Waiting[], later: Waiting[]] {
  const group: Waiting[] = [];
  const ids = new Set<string>();
  let stateLength = 0;
  for (const [index, entry] of waiting.entries()) {
    const { id, state } = entry.append;
    stateLength += state.length;
    const isFull = group.length === appendsMax ||
      (group.length > 0 && stateLength > stateLengthMax);
    if (isFull || ids.has(id)) return [group, waiting.slice(index)];
    ids.add(id);
    group.push(entry);
  }
  return [group, []];
}

/** Finds text that a database refuses or changes. Without this check, it would fail all appends of its group. */
function problemOf(append: Append): string | undefined {
  const { id } = append;
  for (const name of ["id", "value", "writer"] as const) {
    if (append[name].includes("\0") || !append[name].isWellFormed()) {
      return `Cannot store ${
        JSON.stringify(id)
      }: its ${name} contains a NUL character or half a surrogate pair`;
    }
  }
  if (!id.includes("/")) {
    return `Cannot store ${JSON.stringify(id)}: an id has the form type/key`;
  }
}
