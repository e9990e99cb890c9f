/**
 * The table of a node's current problems. Standard error, the gauge and the REST route all show it.
 *
 * It sets no timer, which would keep a program from ending and a simulated month from passing at once.
 *
 * @module
 */
import { AgeMap } from "../protocol/age_map.ts";
import { oneLine } from "../protocol/reason.ts";
import { getOrInsert } from "../wire/built_ins.ts";

const minuteMs = 60_000;

/** Time without a repetition after which a problem is over, and for which most must last to be critical, in ms. */
export const lastingMs = 5 * minuteMs;

/** A longer pause between two signs starts those minutes again, in ms. */
const gapMsMax = 90_000;

/** The kinds, and how long each must last to be critical. Whatever a stranger or refused input can cause never is. */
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
const rowsMax = 32;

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
  /** Tells problems with the same subject apart. */
  readonly id?: string;
  /** A part of the kind that has limits of its own, such as a place in the code. Input must not choose it. */
  readonly lane?: string;
  /** Whom it harms. It is critical only if it lasts for one of them, so restarts of one after another aren't. */
  readonly members?: readonly string[];
  readonly stack?: readonly string[];
  readonly count?: number;
  /** For how long it is known to go on: until the next attempt, or with Infinity until `end`. */
  readonly holdsMs?: number;
  /** For how long it is normal, and isn't shown. */
  readonly graceMs?: number;
}

export interface CurrentProblem extends Finding {
  readonly severity: "critical" | "warning";
  readonly sinceMs: number;
  readonly count: number;
}

interface Row {
  finding: Finding;
  sinceMs: number;
  seenAtMs: number;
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
}

export class Problems {
  readonly #kinds = new Map<Kind, Map<string, Lane>>();
  readonly #nowMs: () => number;
  readonly #write: ((line: string) => void) | undefined;
  #minuteAtMs = -Infinity;
  #lines = 0;

  constructor(nowMs: () => number, write?: (line: string) => void) {
    this.#nowMs = nowMs;
    this.#write = write;
  }

  raise(finding: Finding): void {
    const { kind, subject, id = subject, lane: name = "", count = 1 } = finding;
    const lanes = getOrInsert(this.#kinds, kind, () => new Map<string, Lane>());
    const nowMs = this.#nowMs();
    if (!lanes.has(name) && lanes.size >= lanesMax) {
      for (const [other, { rows }] of lanes) {
        if (!rows.values().some((it) => isCurrent(it, nowMs))) {
          lanes.delete(other);
        }
      }
    }
    const fits = lanes.has(name) || lanes.size < lanesMax;
    const lane = getOrInsert(lanes, fits ? name : "", () => new Lane());
    const { rows } = lane, known = rows.get(id);
    if (known && nowMs - lastMs(known, nowMs) > gapMsMax) {
      known.resumedAtMs = nowMs;
    }
    const row = known && isCurrent(known, nowMs)
      ? known
      : { ...known, finding, sinceMs: nowMs, seenAtMs: nowMs, count: 0 };
    Object.assign(row, { finding, seenAtMs: nowMs, count: row.count + count });
    for (const member of finding.members ?? []) noteHarm(row, member, nowMs);
    rows.delete(id);
    if (rows.size >= rowsMax) {
      // The oldest stays, or a problem with very many subjects would never be seen to last.
      const current = [...rows.values()].filter((it) => isCurrent(it, nowMs));
      const [oldest] = current.sort((a, b) => a.sinceMs - b.sinceMs);
      rows.delete(rows.keys().find((key) => rows.get(key) !== oldest)!);
    }
    rows.set(id, row);
    this.#tell(lane, row);
  }

  /** Ends the problems of a kind whose subjects match. Writes `text` for those that were written. */
  end(kind: Kind, matches: (subject: string) => boolean, text?: string): void {
    for (const lane of this.#kinds.get(kind)?.values() ?? []) {
      for (const [id, { finding: { subject }, written }] of lane.rows) {
        if (!matches(subject)) continue;
        lane.rows.delete(id);
        if (written && text && this.#mayWrite(lane)) this.#line(subject, text);
      }
    }
  }

  /** Writes what a limit has held back, and reminds of what goes on. */
  review(): void {
    for (const [lane, row] of this.#current()) this.#tell(lane, row);
  }

  /** The critical ones first, then the oldest. */
  list(): readonly CurrentProblem[] {
    const nowMs = this.#nowMs();
    return this.#current().flatMap(([, row]): CurrentProblem[] => {
      const { finding, sinceMs } = row, lastedMs = lastMs(row, nowMs) - sinceMs;
      if (lastedMs < (finding.graceMs ?? 0)) return [];
      const isCritical = steadyMs(row, nowMs) >= criticalAfterMs[finding.kind];
      const severity = isCritical ? "critical" : "warning";
      return [{ ...finding, severity, sinceMs, count: row.count || 1 }];
    }).sort((a, b) =>
      a.severity.localeCompare(b.severity) || a.sinceMs - b.sinceMs
    );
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
    const { subject, text, stack = [], graceMs = 0 } = finding;
    const untilMs = lastMs(row, nowMs), isKnown = written?.text === text;
    if (!this.#write || untilMs - sinceMs < graceMs) return;
    if (isKnown) {
      const isOld = written.atMs - sinceMs >= repeatAfterMs;
      const pauseMs = isOld ? repeatAfterMsMax : repeatAfterMs;
      if (untilMs - written.atMs < pauseMs) return;
    }
    if (!this.#mayWrite(lane)) return;
    row.written = { text, atMs: nowMs };
    const minutes = Math.round((nowMs - sinceMs) / minuteMs);
    const age = ` (${count > 1 ? `${count} times in` : "for"} ${minutes} min)`;
    this.#line(subject, isKnown && minutes > 0 ? text + age : text);
    if (stack.length === 0 || nowMs - lane.stackAtMs < repeatAfterMs) return;
    // The errors in the shared lane come from different places.
    if (lane !== this.#kinds.get(finding.kind)!.get("")) lane.stackAtMs = nowMs;
    for (const frame of stack) this.#write(`    ${frame}`);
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

  #line(subject: string, text: string): void {
    this.#write?.(oneLine(`rookery: ${subject}: ${text}`));
  }
}

/** The latest time at which the problem is known to have existed. */
function lastMs({ finding, seenAtMs }: Row, nowMs: number): number {
  return Math.min(nowMs, seenAtMs + (finding.holdsMs ?? 0));
}

function noteHarm(row: Row, member: string, nowMs: number): void {
  const spell = (row.spells ??= new AgeMap(membersMax)).get(member);
  const goesOn = spell && nowMs - spell.untilMs <= gapMsMax;
  row.spells.set(member, {
    fromMs: goesOn ? spell.fromMs : nowMs,
    untilMs: nowMs,
  });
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
