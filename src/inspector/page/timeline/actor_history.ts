/**
 * The recorded history of the actor at one path: its states, its events and its crashes.
 *
 * @module
 */
import {
  type ActorRow,
  type CrashReport,
  type Frame,
  type LifecycleEntry,
  stateText,
  type StateValue,
  type Step,
} from "../../watch/frame.ts";
import { stepMs, withRestartsPlaced } from "./restart_times.ts";

/** Entries of each list that are kept, so that reading 1,000 events per second stays fast. */
export const entriesMax = 5_000;

/** More than a server repeats after a new selection or connection. */
const knownMax = 4 * entriesMax;

/** All lists are in order of time. */
export interface ActorHistory {
  readonly path: string;
  /** Its row after each change of its state. */
  readonly rows: readonly PastRow[];
  /** Only of the times when it was selected, and of the latest before. */
  readonly steps: readonly Step[];
  /** Set if the server had forgotten some of its steps. */
  readonly hasGaps?: true;
  /** A crash has the time of the step in which it happened. */
  readonly crashes: readonly CrashReport[];
  readonly restarts: readonly Restart[];
}

interface PastRow {
  readonly atMs: number;
  readonly row: ActorRow;
}

/** The states of an actor from a time on. */
export interface Phase {
  readonly fromMs: number;
  /** Missing if it is not a state machine. */
  readonly value?: StateValue;
  /** Whether the actor restarted here. */
  readonly isRestart: boolean;
}

/** Reads a history from frames. */
export class HistoryReader {
  /** A new object replaces it when it changes. */
  history: ActorHistory;
  /** The path of each actor, and what those of its children start with, by id. */
  readonly #places = new Map<string, { path: string; prefix: string }>();
  /** Keys of entries that frames may repeat, oldest first. */
  readonly #known = new Set<string>();

  constructor(path: string, frames: Iterable<Frame>) {
    this.history = { path, rows: [], steps: [], crashes: [], restarts: [] };
    for (const frame of frames) this.add(frame);
  }

  add(frame: Frame): void {
    const { atMs, all, detail, steps = [], crashes = [], lifecycle = [] } =
      frame;
    const restarts = restartsOf(this.history.path, lifecycle);
    this.#append("restarts", this.#own(restarts));
    if (all) this.#places.clear();
    for (const row of all ?? frame.rows ?? []) {
      if (this.#pathOf(row) === this.history.path) this.#addRow(row, atMs);
    }
    const fresh = this.#isOwn(steps, detail?.id)
      ? steps.filter(({ number, atMs }) => this.#isNew(`${number} ${atMs}`))
      : [];
    if (frame.missed && fresh.length > 0) {
      this.history = { ...this.history, hasGaps: true };
    }
    const isLater = Math.floor(this.history.steps.at(-1)?.atMs ?? 0) <=
      (fresh[0]?.atMs ?? 0);
    this.#append("steps", fresh);
    this.#append("crashes", this.#own(crashes));
    if (fresh.length > 0) this.#spreadTimes(isLater ? fresh.length : Infinity);
    const times = this.#timesToOrder([...fresh, ...crashes, ...restarts]);
    this.history = times.reduce(withRestartsPlaced, this.history);
    if (
      times.length > 0 || crashes.length > 0 ||
      fresh.some(({ crash }) => crash !== undefined)
    ) {
      this.#alignCrashes();
    }
  }

  /** Drops what the recording no longer has. Crashes and restarts stay. */
  forgetBefore(ms: number): void {
    const { rows, steps } = this.history;
    const isKept = ({ atMs }: { readonly atMs: number }) => atMs >= ms;
    // The last row before that time still holds then.
    const first = Math.max(0, rows.findLastIndex((row) => row.atMs <= ms));
    this.history = {
      ...this.history,
      rows: rows.slice(first),
      steps: steps.filter(isKept),
    };
  }

  #append<Key extends "steps" | "crashes" | "restarts">(
    key: Key,
    fresh: ActorHistory[Key],
  ): void {
    if (fresh.length === 0) return;
    const before = this.history[key];
    const all = [...before, ...fresh];
    // A new selection also repeats older steps.
    const isInOrder = Math.floor(before.at(-1)?.atMs ?? 0) <=
      fresh[0]!.atMs;
    if (!isInOrder) {
      // Steps of the same millisecond have fractions, and keep their order.
      all.sort((a, b) => Math.floor(a.atMs) - Math.floor(b.atMs));
    }
    this.history = { ...this.history, [key]: all.slice(-entriesMax) };
  }

  /** Gives the last `count` steps times of their own. */
  #spreadTimes(count: number): void {
    const steps = [...this.history.steps];
    for (let at = Math.max(1, steps.length - count); at < steps.length; at++) {
      const beforeMs = steps[at - 1]!.atMs;
      const step = steps[at]!;
      if (step.atMs > beforeMs) continue;
      steps[at] = { ...step, atMs: beforeMs + stepMs };
    }
    this.history = { ...this.history, steps };
  }

  /** The milliseconds of these entries in which the actor crashed or restarted. */
  #timesToOrder(
    entries: readonly (Step | CrashReport | Restart)[],
  ): readonly number[] {
    const { crashes, restarts } = this.history;
    const all = new Set(
      [...crashes, ...restarts].map(({ atMs }) => Math.floor(atMs)),
    );
    const times = new Set(entries.map(({ atMs }) => atMs));
    return [...times].filter((ms) => all.has(ms));
  }

  /** Gives crashes the times of their steps. */
  #alignCrashes(): void {
    const steps = new Map(this.history.steps.map((step) => [step.crash, step]));
    const crashes = this.history.crashes.map((crash) => {
      const step = steps.get(crash.sequence);
      return step ? { ...crash, atMs: step.atMs } : crash;
    });
    this.history = { ...this.history, crashes };
  }

  #pathOf({ id, parent, name }: ActorRow): string {
    const known = this.#places.get(id);
    if (known) return known.path;
    const above = this.#places.get(parent ?? "");
    const path = `${above?.prefix ?? ""}${name}`;
    // Paths leave out the root.
    this.#places.set(id, { path, prefix: above ? `${path}/` : "" });
    return path;
  }

  #addRow(row: ActorRow, atMs: number): void {
    const { rows, restarts } = this.history;
    const last = rows.at(-1);
    const isOther = last !== undefined && last.row.id !== row.id;
    const isSame = last && !isOther && last.row.status === row.status &&
      textOf(last.row.value) === textOf(row.value);
    if (isSame) return;
    // The first row after a restart arrives up to 100 ms later.
    const restart = isOther &&
      restarts.findLast((one) => one.atMs > last.atMs && one.atMs < atMs);
    const changed = { atMs: restart ? restart.atMs : atMs, row };
    this.history = {
      ...this.history,
      rows: [...rows, changed].slice(-entriesMax),
    };
  }

  /** The new entries of this path. The first frame of each connection repeats old ones. */
  #own<T extends CrashReport | LifecycleEntry>(entries: readonly T[]): T[] {
    return entries.filter((entry) =>
      entry.path === this.history.path &&
      this.#isNew(`${"type" in entry} ${entry.sequence} ${entry.atMs}`)
    );
  }

  /** All steps of a frame belong to one path, but some of the actors may have crashed before the first frame. */
  #isOwn(steps: readonly Step[], selected: string | undefined): boolean {
    const ids = [selected, ...steps.map(({ to }) => to).reverse()];
    const places = ids.flatMap((id) => this.#places.get(id ?? "") ?? []);
    return places[0]?.path === this.history.path;
  }

  #isNew(key: string): boolean {
    if (this.#known.has(key)) return false;
    this.#known.add(key);
    if (this.#known.size > knownMax) {
      const [oldest] = this.#known;
      this.#known.delete(oldest!);
    }
    return true;
  }
}

export interface Restart extends LifecycleEntry {
  /** Path of the other actor whose end has caused it. `causes` has the error of that one, if it is known. */
  readonly culprit?: string;
}

/** An actor's own restarts, and the starts that came with a restart of a sibling or an ancestor. */
function restartsOf(
  path: string,
  lifecycle: readonly LifecycleEntry[],
): readonly Restart[] {
  const restarts: Restart[] = [];
  const ends = new Map<string, LifecycleEntry>();
  let culprit: string | undefined;
  const add = (entry: LifecycleEntry): void => {
    const causes = ends.get(culprit!)?.causes;
    const why = culprit !== path && { culprit, causes };
    restarts.push({ ...entry, type: "restarted", path, ...why });
    culprit = undefined;
  };
  for (const entry of lifecycle) {
    const { type, siblings = [] } = entry;
    if (type === "crashed" || type === "completed") ends.set(entry.path, entry);
    if (type === "started" && entry.path === path && culprit) add(entry);
    if (type !== "restarted") continue;
    const restarted = [entry.path, ...siblings]
      .find((one) => `${path}/`.startsWith(`${one}/`));
    if (restarted !== undefined) culprit = entry.path;
    if (restarted === path) add(entry);
  }
  return restarts;
}

/** The states between two times. The first phase starts before `fromMs` if it still holds then. */
export function phasesOf(
  { rows, steps }: ActorHistory,
  fromMs: number,
  toMs: number,
): readonly Phase[] {
  const isInside = ({ atMs }: { readonly atMs: number }) =>
    atMs > fromMs && atMs <= toMs;
  const before = [
    rows.findLast(({ atMs }) => atMs <= fromMs),
    steps.findLast(({ atMs, value }) => atMs <= fromMs && value !== undefined),
  ].filter((one) => one !== undefined);
  const changes = [
    ...before.toSorted((a, b) => a.atMs - b.atMs).slice(-1),
    ...[...rows.filter(isInside), ...steps.filter(isInside)]
      .toSorted((a, b) => a.atMs - b.atMs),
  ];
  const phases: Phase[] = [];
  let id: string | undefined;
  for (const change of changes) {
    const { value } = "row" in change ? change.row : change;
    const last = phases.at(-1);
    const to = "row" in change ? change.row.id : change.to;
    const isRestart = id !== undefined && id !== to;
    id = to;
    const isSame = last && !isRestart &&
      (value === undefined || textOf(last.value) === textOf(value));
    if (isSame) continue;
    phases.push({
      fromMs: change.atMs,
      ...(value !== undefined && { value }),
      isRestart,
    });
  }
  return phases;
}

function textOf(value: StateValue | undefined): string | undefined {
  return value && stateText(value);
}
