/**
 * The table of a node's current problems. Standard error, events, the gauge and the REST route all show it.
 *
 * It sets no timer, which would keep a program from ending and a simulated month from passing at once.
 *
 * @module
 */
import { AgeMap } from "../protocol/general/age_map.ts";
import { oneLine, withoutMiddle } from "../protocol/general/reason.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import type { NodeProblem } from "../api/node_problems.ts";
import type { ProblemChanges } from "./changes.ts";

const minuteMs = 60_000;

/** Time without a repetition after which a problem is over, and for which most must last to be critical, in ms. */
export const lastingMs = 5 * minuteMs;

/** A longer pause between two signs starts those minutes again, in ms. */
const gapMsMax = 90_000;

/** The kinds, and how long each must last to be critical. Refused input causes no critical one, unless it fills a host. */
export const criticalAfterMs = {
  store_rewound: 0,
  actors_parked: 0,
  store_failed: minuteMs,
  network_refused: lastingMs,
  alone: lastingMs,
  node_blocked: lastingMs,
  events_lost: lastingMs,
  state_lost: lastingMs,
  changes_unsaved: lastingMs,
  actor_down: lastingMs,
  calls_unanswered: lastingMs,
  work_failing: lastingMs,
  queue_stalled: lastingMs,
  type_unhosted: lastingMs,
  discovery_refused: Infinity,
  node_unreachable: Infinity,
  peer_refused: Infinity,
  message_dropped: Infinity,
  code_failed: Infinity,
  advice: Infinity,
} as const;

export type Kind = keyof typeof criticalAfterMs;

/** For all lanes together, though each may write its first three. Other hosts can announce any number of nodes that don't exist. */
export const linesPerMinuteMax = 20;

/** Rows of a lane. */
export const rowsMax = 32;

/** Strangers can choose parts of a subject or text. */
const charsMax = 2_000;

/** Members whose harm a row times. For one more, the least recent is forgotten. */
const membersMax = 4_096;

/** Further lanes of a kind share one. */
const lanesMax = 16;

/** Time until a problem that goes on is written again, in ms: at first, and later. */
const repeatAfterMs = 10 * minuteMs, repeatAfterMsMax = 60 * minuteMs;

/** One sign of a problem. */
export interface Finding {
  readonly kind: Kind;
  readonly subject: string;
  /** The cause, and what to do. */
  readonly text: string;
  /** The type of actors to which the inspector links. */
  readonly about?: { readonly type: string };
  /** Tells problems with the same subject apart. */
  readonly id?: string;
  /** A part of the kind that has limits of its own, such as a place in the code. Input must not choose it. */
  readonly lane?: string;
  /** Whom it harms. It is critical only if it lasts for one of them, so restarts of one after another aren't. */
  readonly members?: readonly string[];
  /** Its first line is written each time, and the others only now and then. */
  readonly stack?: readonly string[];
  readonly count?: number;
  /** For how long it is known to go on: until the next attempt, or with Infinity until `end`. */
  readonly holdsMs?: number;
  /** For how long it is normal, and isn't shown. */
  readonly graceMs?: number;
  /** Whether it has gone on since its previous sign, even after a long pause. */
  readonly continues?: boolean;
  /** Whether somebody may have wanted it, so that it never becomes critical. */
  readonly isIntended?: boolean;
  /** Whether only the events of problems report it. */
  readonly isDetected?: boolean;
}

/** Gets each line of the log, and the problem if the line describes one. */
export type WriteProblem = (line: string, finding?: Finding) => void;

export interface CurrentProblem extends Finding {
  /** Its public `id`. */
  readonly serial: number;
  readonly severity: "critical" | "warning";
  readonly sinceMs: number;
  readonly count: number;
}

interface Row {
  serial: number;
  finding: Finding;
  sinceMs: number;
  /** Until when it is known to go on. */
  untilMs: number;
  /** The end of the latest long pause. */
  resumedAtMs?: number;
  /** For each member, its latest signs without such a pause. */
  spells?: AgeMap<{ readonly fromMs: number; readonly untilMs: number }>;
  count: number;
  written?: { readonly text: string; readonly atMs: number };
}

class Lane {
  /** The latest is the last. Those that have faded stay, so that their end can still be written. */
  readonly rows = new Map<string, Row>();
  minuteAtMs = -Infinity;
  lines = 0;
  stackAtMs = -Infinity;
  /** Problems whose start was reported since the latest review. */
  starts = 0;

  put(id: string, row: Row, nowMs: number): void {
    const { rows } = this;
    rows.delete(id);
    if (rows.size >= rowsMax) {
      // The oldest stays, or a problem with very many subjects would never be seen to last.
      const current = [...rows.values()].filter((it) => isCurrent(it, nowMs));
      const [oldest] = current.sort((a, b) => a.sinceMs - b.sinceMs);
      rows.delete(rows.keys().find((key) => rows.get(key) !== oldest)!);
    }
    rows.set(id, row);
  }
}

export class Problems {
  readonly #kinds = new Map<Kind, Map<string, Lane>>();
  readonly #nowMs: () => number;
  readonly #write: WriteProblem | undefined;
  readonly #changes: ProblemChanges | undefined;
  #serial = 0;
  #minuteAtMs = -Infinity;
  #lines = 0;

  constructor(
    nowMs: () => number,
    write?: WriteProblem,
    changes?: ProblemChanges,
  ) {
    this.#nowMs = nowMs;
    this.#write = write;
    this.#changes = changes;
  }

  /** Whether a problem will end by itself, unless it occurs again. */
  get willExpire(): boolean {
    return this.#current().some(([, row]) => row.untilMs < Infinity);
  }

  raise(given: Finding): void {
    const subject = withoutMiddle(given.subject, charsMax);
    const id = withoutMiddle(given.id ?? subject, charsMax);
    const text = withoutMiddle(given.text, charsMax);
    const finding = { ...given, subject, id, text }, nowMs = this.#nowMs();
    const lane = this.#laneOf(finding, nowMs);
    const row = withSign(lane.rows.get(id), finding, nowMs);
    row.serial ||= ++this.#serial;
    lane.put(id, row, nowMs);
    this.#tell(lane, row);
    if (this.#changes?.has(row.serial) || !isShown(row, nowMs)) return;
    // The rest of a flood waits for the review, or it would push other events out of their queues.
    if (++lane.starts > rowsMax) return;
    this.#changes?.set(publicProblem(problemOf(row, nowMs)));
  }

  /** Ends the problems of a kind whose subjects match. Writes `text` for those that were written. */
  end(
    kind: Kind,
    matches: (subject: string, lane: string, id: string) => boolean,
    text?: string,
  ): void {
    for (const [name, lane] of this.#kinds.get(kind) ?? []) {
      for (const [id, { finding, written, serial }] of lane.rows) {
        if (!matches(finding.subject, name, id)) continue;
        lane.rows.delete(id);
        this.#changes?.end(serial);
        if (written && text && this.#mayWrite(lane)) this.#line(finding, text);
      }
    }
  }

  /** Writes what a limit has held back, reminds of what goes on, and reports what time has changed. */
  review(): void {
    for (const lanes of this.#kinds.values()) {
      for (const lane of lanes.values()) lane.starts = 0;
    }
    for (const [lane, row] of this.#current()) this.#tell(lane, row);
    this.#changes?.replaceAll(this.list().map(publicProblem));
  }

  /** The critical ones first, then the oldest. */
  list(): readonly CurrentProblem[] {
    const nowMs = this.#nowMs();
    const shown = this.#current().filter(([, row]) => isShown(row, nowMs));
    return shown.map(([, row]) => problemOf(row, nowMs)).sort((a, b) =>
      a.severity.localeCompare(b.severity) || a.sinceMs - b.sinceMs
    );
  }

  #laneOf({ kind, lane: name = "" }: Finding, nowMs: number): Lane {
    const lanes = getOrInsert(this.#kinds, kind, () => new Map<string, Lane>());
    const fits = (): boolean => lanes.has(name) || lanes.size < lanesMax;
    for (const [other, { rows }] of lanes) {
      if (fits()) break;
      if (!rows.values().some((it) => isCurrent(it, nowMs))) {
        lanes.delete(other);
      }
    }
    return getOrInsert(lanes, fits() ? name : "", () => new Lane());
  }

  #current(): readonly (readonly [Lane, Row])[] {
    const nowMs = this.#nowMs();
    return [...this.#kinds.values()].flatMap((lanes) => [...lanes.values()])
      .flatMap((lane) =>
        [...lane.rows.values()].map((row) => [lane, row] as const)
      )
      .filter(([, row]) => isCurrent(row, nowMs));
  }

  #tell(lane: Lane, row: Row): void {
    const { finding, written, sinceMs, count } = row, nowMs = this.#nowMs();
    const { text, stack = [] } = finding;
    const untilMs = lastMs(row, nowMs), isKnown = written?.text === text;
    if (!this.#write || !isShown(row, nowMs)) return;
    if (isKnown) {
      const isOld = written.atMs - sinceMs >= repeatAfterMs;
      const pauseMs = isOld ? repeatAfterMsMax : repeatAfterMs;
      if (untilMs - written.atMs < pauseMs) return;
    }
    if (!this.#mayWrite(lane)) return;
    row.written = { text, atMs: nowMs };
    const minutes = Math.round((nowMs - sinceMs) / minuteMs);
    const age = ` (${count > 1 ? `${count} times in` : "for"} ${minutes} min)`;
    this.#line(finding, isKnown && minutes > 0 ? text + age : text);
    const isWhole = nowMs - lane.stackAtMs >= repeatAfterMs;
    if (isWhole && stack.length > 0) lane.stackAtMs = nowMs;
    for (const frame of isWhole ? stack : stack.slice(0, 1)) {
      this.#write(`    ${frame}`);
    }
  }

  #mayWrite(lane: Lane): boolean {
    const nowMs = this.#nowMs();
    if (Math.abs(nowMs - this.#minuteAtMs) >= minuteMs) {
      this.#minuteAtMs = nowMs;
      this.#lines = 0;
    }
    if (++this.#lines === linesPerMinuteMax) {
      this.#write?.("rookery: too many warnings; node.events has the rest");
    }
    if (lane.minuteAtMs !== this.#minuteAtMs) lane.lines = 0;
    lane.minuteAtMs = this.#minuteAtMs;
    return ++lane.lines <= 3 || this.#lines < linesPerMinuteMax;
  }

  #line(finding: Finding, text: string): void {
    this.#write?.(oneLine(`rookery: ${finding.subject}: ${text}`), finding);
  }
}

/** Leaves out the stack, which not every reader may see. */
export function publicProblem(problem: CurrentProblem): NodeProblem {
  const { serial, kind, severity, subject, text, sinceMs, count } = problem;
  return { id: serial, kind, severity, subject, text, sinceMs, count };
}

/** Groups the problems that are alike, such as the errors from one place in the code. */
export function groupsOf(
  all: readonly CurrentProblem[],
): readonly (readonly CurrentProblem[])[] {
  const groups = Map.groupBy(
    all,
    ({ severity, kind, lane }) => `${severity} ${kind} ${lane}`,
  );
  return [...groups.values()];
}

function isShown(row: Row, nowMs: number): boolean {
  return lastMs(row, nowMs) - row.sinceMs >= (row.finding.graceMs ?? 0);
}

function problemOf(row: Row, nowMs: number): CurrentProblem {
  const { finding, serial, sinceMs, count } = row;
  const isCritical = !finding.isIntended &&
    steadyMs(row, nowMs) >= criticalAfterMs[finding.kind];
  const severity = isCritical ? "critical" : "warning";
  return { ...finding, serial, severity, sinceMs, count: count || 1 };
}

/** The latest time at which the problem is known to have existed. */
function lastMs({ untilMs }: Row, nowMs: number): number {
  return Math.min(nowMs, untilMs);
}

/** Adds a sign to its row, or begins the row anew if that has faded. */
function withSign(
  known: Row | undefined,
  finding: Finding,
  nowMs: number,
): Row {
  const { count = 1, holdsMs = 0, members, continues, isIntended } = finding;
  const row = known && isCurrent(known, nowMs) ? known : {
    ...known,
    serial: 0,
    finding,
    sinceMs: nowMs,
    untilMs: nowMs,
    count: 0,
  };
  const hasPaused = !continues && nowMs - lastMs(row, nowMs) > gapMsMax;
  if (hasPaused || isIntended) row.resumedAtMs = nowMs;
  row.finding = finding;
  row.count += count;
  row.untilMs = Math.max(row.untilMs, nowMs + holdsMs);
  if (members) noteHarm(row, members, nowMs);
  return row;
}

function noteHarm(row: Row, members: readonly string[], nowMs: number): void {
  const spells = row.spells ??= new AgeMap(membersMax);
  for (const member of members) {
    const spell = spells.get(member);
    const goesOn = spell && nowMs - spell.untilMs <= gapMsMax;
    spells.set(member, {
      fromMs: goesOn ? spell.fromMs : nowMs,
      untilMs: nowMs,
    });
  }
}

/** For how long the problem has gone on without a long pause; if it has members, for the worst off. */
function steadyMs(row: Row, nowMs: number): number {
  const { spells, sinceMs, resumedAtMs = sinceMs } = row;
  if (!spells) return lastMs(row, nowMs) - Math.max(sinceMs, resumedAtMs);
  const current = [...spells.values()]
    .filter(({ untilMs }) => nowMs - untilMs < lastingMs);
  return Math.max(0, ...current.map(({ fromMs, untilMs }) => untilMs - fromMs));
}

function isCurrent(row: Row, nowMs: number): boolean {
  // An actor that has run for a while is up. Otherwise a few bursts of bad input would be critical.
  const quietMs = row.finding.kind === "actor_down" ? minuteMs / 2 : lastingMs;
  return nowMs - lastMs(row, nowMs) < quietMs;
}
