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
import { type About, type Cause, type Finding, keyOf } from "./finding.ts";
import { type Kind, kinds, lastingMs, minuteMs } from "./kinds.ts";
import { charsMax, subjectOf, textOf } from "./wording.ts";
import {
  withoutUrlPassword,
  withoutUrlSecrets,
} from "../protocol/general/password.ts";

/** A longer pause between two occurrences restarts the time until a problem is critical, in ms. */
const gapMsMax = 90_000;

/** For all buckets together, though each may write its first three. Other hosts can announce any number of nodes that don't exist. */
export const linesPerMinuteMax = 20;

/** Rows of a bucket. */
export const rowsMax = 32;

/** Most members for which one problem tracks a duration. For one more, the least recent is forgotten. */
const membersMax = 4_096;

/** Further buckets of a kind share one. */
const bucketsMax = 16;

/** Time until a problem that goes on is written again, in ms: at first, and later. */
const repeatAfterMs = 10 * minuteMs, repeatAfterMsMax = 60 * minuteMs;

/** Gets each line of the log, and the problem if the line describes one. */
export type WriteProblem = (line: string, finding?: Finding) => void;

export interface CurrentProblem
  extends Omit<Finding, "count">, Omit<NodeProblem, "id" | "kind" | "stack"> {
  /** Its public `id`. */
  readonly serial: number;
}

interface Row {
  serial: number;
  finding: Finding;
  sinceMs: number;
  /** Until when it is known to go on. */
  untilMs: number;
  /** The end of the latest long pause. */
  resumedAtMs?: number;
  /** For each member, its latest occurrences without such a pause. */
  streaks?: AgeMap<{ readonly fromMs: number; readonly untilMs: number }>;
  count: number;
  /** Its `count` when it seemed to be over. It is hidden until that grows. */
  hiddenAt?: number | undefined;
  /** Made at the first reading after an occurrence. */
  words?: Pick<CurrentProblem, "subject" | "text"> | undefined;
  written?: { readonly cause: Cause; readonly atMs: number };
}

class Bucket {
  /** The latest is the last. Those that have expired stay, so that their end can still be written. */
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
  readonly #kinds = new Map<Kind, Map<string, Bucket>>();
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
    // A key may be a URL, and must still lead to its actor.
    const about = shortened(given.about, withoutUrlPassword);
    const cause = shortened(given.cause, withoutUrlSecrets);
    const id = withoutMiddle(given.id ?? "", charsMax);
    const key = given.family ?? keyOf(about) + id;
    const finding = { ...given, about, cause, id }, nowMs = this.#nowMs();
    const bucket = this.#bucketOf(finding, nowMs), known = bucket.rows.get(key);
    if (given.family && known && isCurrent(known, nowMs)) {
      finding.about = exampleOf(known.finding.about, about);
    }
    const row = withOccurrence(known, finding, nowMs);
    row.serial ||= ++this.#serial;
    bucket.put(key, row, nowMs);
    this.#log(bucket, row);
    if (this.#changes?.has(row.serial) || !isShown(row, nowMs)) return;
    // The rest of a flood waits for the review, or it would push other events out of their queues.
    if (++bucket.starts > rowsMax) return;
    this.#changes?.set(publicProblem(problemOf(row, nowMs)));
  }

  /** Ends the problems whose `about` has these fields, such as those of all sockets of an overlay. */
  end(kind: Kind, about: About, cause?: Cause): void {
    this.endIf(kind, (it) => hasFields(it.about, about), cause);
  }

  /** Logs `cause` for those of the ended problems that were logged. */
  endIf(
    kind: Kind,
    isOver: (finding: Finding, bucket: string) => boolean,
    cause?: Cause,
  ): void {
    for (const [name, bucket] of this.#kinds.get(kind) ?? []) {
      for (const [id, { finding, written, serial }] of bucket.rows) {
        if (!isOver(finding, name)) continue;
        bucket.rows.delete(id);
        this.#changes?.end(serial);
        if (written && cause && this.#mayWrite(bucket)) {
          this.#line(finding, textOf(cause));
        }
      }
    }
  }

  /**
   * Ends the problem with this cause, since it seems to be over. If it occurs again before it would have expired, it
   * continues with its old start, and isn't hidden again.
   */
  hide(cause: Cause): void {
    for (const [, row] of this.#current()) {
      if (row.finding.cause !== cause || row.hiddenAt !== undefined) continue;
      this.#changes?.end(row.serial);
      row.hiddenAt = row.count;
      row.serial = 0;
    }
  }

  /** Writes what a limit has held back, reminds of what goes on, and reports what time has changed. */
  review(): void {
    for (const buckets of this.#kinds.values()) {
      for (const bucket of buckets.values()) bucket.starts = 0;
    }
    for (const [bucket, row] of this.#current()) this.#log(bucket, row);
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

  #bucketOf({ kind, bucket: name = "" }: Finding, nowMs: number): Bucket {
    const buckets = getOrInsert(
      this.#kinds,
      kind,
      () => new Map<string, Bucket>(),
    );
    const fits = (): boolean => buckets.has(name) || buckets.size < bucketsMax;
    for (const [other, { rows }] of buckets) {
      if (fits()) break;
      if (!rows.values().some((it) => isCurrent(it, nowMs))) {
        buckets.delete(other);
      }
    }
    return getOrInsert(buckets, fits() ? name : "", () => new Bucket());
  }

  #current(): readonly (readonly [Bucket, Row])[] {
    const nowMs = this.#nowMs();
    return [...this.#kinds.values()].flatMap((buckets) => [...buckets.values()])
      .flatMap((bucket) =>
        [...bucket.rows.values()].map((row) => [bucket, row] as const)
      )
      .filter(([, row]) => isCurrent(row, nowMs));
  }

  #log(bucket: Bucket, row: Row): void {
    const { finding, written, sinceMs, count } = row, nowMs = this.#nowMs();
    const { cause, stack = [] } = finding, untilMs = lastMs(row, nowMs);
    if (!this.#write || !isShown(row, nowMs)) return;
    const isKnown = written && hasFields(
      written.cause,
      finding.hasFigures ? { code: cause.code } : cause,
    );
    if (isKnown) {
      const isOld = written.atMs - sinceMs >= repeatAfterMs;
      const pauseMs = isOld ? repeatAfterMsMax : repeatAfterMs;
      if (untilMs - written.atMs < pauseMs) return;
    }
    if (!this.#mayWrite(bucket)) return;
    row.written = { cause, atMs: nowMs };
    const minutes = Math.round((nowMs - sinceMs) / minuteMs);
    const age = ` (${count > 1 ? `${count} times in` : "for"} ${minutes} min)`;
    this.#line(finding, textOf(cause) + (isKnown && minutes > 0 ? age : ""));
    const isWhole = nowMs - bucket.stackAtMs >= repeatAfterMs;
    if (isWhole && stack.length > 0) bucket.stackAtMs = nowMs;
    for (const frame of isWhole ? stack : stack.slice(0, 1)) {
      this.#write(`    ${frame}`);
    }
  }

  #mayWrite(bucket: Bucket): boolean {
    const nowMs = this.#nowMs();
    if (Math.abs(nowMs - this.#minuteAtMs) >= minuteMs) {
      this.#minuteAtMs = nowMs;
      this.#lines = 0;
    }
    if (++this.#lines === linesPerMinuteMax) {
      this.#write?.("rookery: too many warnings; node.events has the rest");
    }
    if (bucket.minuteAtMs !== this.#minuteAtMs) bucket.lines = 0;
    bucket.minuteAtMs = this.#minuteAtMs;
    return ++bucket.lines <= 3 || this.#lines < linesPerMinuteMax;
  }

  #line(finding: Finding, text: string): void {
    const subject = subjectOf(finding.about);
    this.#write?.(oneLine(`rookery: ${subject}: ${text}`), finding);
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
  return [...Map.groupBy(all, groupKeyOf).values()];
}

/** The errors of single actors vary with their input. Those of whole types or operations are separate bugs. */
function groupKeyOf(problem: CurrentProblem): string {
  const { severity, kind, bucket, about, cause } = problem;
  const reason = "type" in about && "reason" in cause ? cause.reason : "";
  return `${severity} ${kind} ${bucket} ${reason}`;
}

/** Limits the length of each text, and hides the secrets of URLs, since a reason may come from a store or another node. */
function shortened<Fields extends About | Cause>(
  fields: Fields,
  hide: (text: string) => string,
): Fields {
  for (const [name, value] of Object.entries(fields)) {
    if (typeof value !== "string") continue;
    const text = withoutMiddle(hide(value), charsMax);
    if (text !== value) fields = { ...fields, [name]: text };
  }
  return fields;
}

function exampleOf(first: About, next: About): About {
  const isOther = first.part === "message" && !hasFields(first, next);
  return isOther ? { ...first, hasOthers: true } : first;
}

function hasFields(whole: object, fields: object): boolean {
  return Object.entries(fields)
    .every(([name, value]) => Reflect.get(whole, name) === value);
}

function isShown(row: Row, nowMs: number): boolean {
  return row.hiddenAt !== row.count &&
    lastMs(row, nowMs) - row.sinceMs >= (row.finding.graceMs ?? 0);
}

function problemOf(row: Row, nowMs: number): CurrentProblem {
  const { finding, serial, sinceMs, count } = row, { about, cause } = finding;
  const isCritical = !finding.isIntended &&
    steadyMs(row, nowMs) >= kinds[finding.kind].criticalAfterMs;
  const severity = isCritical ? "critical" : "warning";
  row.words ??= { subject: subjectOf(about), text: textOf(cause) };
  const { subject, text } = row.words;
  return {
    ...finding,
    subject,
    text,
    serial,
    severity,
    sinceMs,
    count: count || 1,
  };
}

/** The latest time at which the problem is known to have existed. */
function lastMs({ untilMs }: Row, nowMs: number): number {
  return Math.min(nowMs, untilMs);
}

/** Adds an occurrence to its row, or begins the row anew if that has expired. */
function withOccurrence(
  known: Row | undefined,
  finding: Finding,
  nowMs: number,
): Row {
  const { count = 1, members, continues, isIntended } = finding;
  const holdsMs = finding.holdsMs ?? kinds[finding.kind].holdsMs ?? 0;
  const row = known && isCurrent(known, nowMs) ? known : {
    ...known,
    serial: 0,
    finding,
    sinceMs: nowMs,
    untilMs: nowMs,
    count: 0,
    hiddenAt: undefined,
  };
  const hasPaused = !continues && nowMs - lastMs(row, nowMs) > gapMsMax;
  if (hasPaused || isIntended) row.resumedAtMs = nowMs;
  row.finding = finding;
  row.words = undefined;
  row.count += count;
  row.untilMs = Math.max(row.untilMs, nowMs + holdsMs);
  if (members) extendStreaks(row, members, nowMs);
  return row;
}

function extendStreaks(
  row: Row,
  members: readonly string[],
  nowMs: number,
): void {
  const streaks = row.streaks ??= new AgeMap(membersMax);
  for (const member of members) {
    const streak = streaks.get(member);
    const goesOn = streak && nowMs - streak.untilMs <= gapMsMax;
    streaks.set(member, {
      fromMs: goesOn ? streak.fromMs : nowMs,
      untilMs: nowMs,
    });
  }
}

/** For how long the problem has gone on without a long pause; if it has members, for the worst off. */
function steadyMs(row: Row, nowMs: number): number {
  const { streaks, sinceMs, resumedAtMs = sinceMs } = row;
  if (!streaks) return lastMs(row, nowMs) - Math.max(sinceMs, resumedAtMs);
  const current = [...streaks.values()]
    .filter(({ untilMs }) => nowMs - untilMs < lastingMs);
  return Math.max(0, ...current.map(({ fromMs, untilMs }) => untilMs - fromMs));
}

function isCurrent(row: Row, nowMs: number): boolean {
  const { expiresAfterMs = lastingMs } = kinds[row.finding.kind];
  return nowMs - lastMs(row, nowMs) < expiresAfterMs;
}
