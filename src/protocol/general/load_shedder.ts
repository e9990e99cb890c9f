/**
 * Decides which asks a line refuses as `busy`. Each place where asks wait for one actor uses it: the postponed events of one
 * type, the backlog of a connection, and the mailbox of a durable actor.
 *
 * 1. A forecast alone refuses nothing, since a slow start or a pause would fool it. The line must move, and one of its asks must
 *    be about to time out before its turn. That proves overload for callers with as much time, and for no more patient ones.
 *    Those of them that can't finish in time are refused.
 * 2. If events then still come faster than they are served, the line is flooded. It stays short, and refuses the asks that
 *    would wait for long. This resembles CoDel, whose fixed target would refuse a burst of patient callers without the proof.
 * 3. A slight excess makes no lasting flood, and would keep the line just too long for its callers. So a proof holds until the
 *    line is empty or stands still. Meanwhile, every few turns, one later ask is refused if it would have no time to spare.
 *    Each proof allows only so many of these refusals.
 *
 * A flood begins only in a line that has grown since its asks last had half of their time left. A pool of workers replaces
 * each ask that ends, so its line may slow down, but doesn't grow. It would answer each refusal with another ask, and so keep up
 * a flood for good.
 *
 * A turn is the time that the line needs for one event. A forecast expects the usual turn of `Pace`. Where turns are uneven, it
 * therefore refuses little, and the time that an ask has really waited decides.
 *
 * @module
 */
import { Pace } from "./pace.ts";

/** An ask is about to time out if it has a mean turn and this much left, in ms. It covers the way of the refusal. */
const MARGIN_MS = 50;

/** During a flood, the longest wait, in ms and as a part of the caller's time. */
const SHORT_MS = 500, SHORT_SHARE = 0.25;

/** The same in a line that holds up other actors. Their callers may also wait for a step, and for an earlier call. */
const SHARED_MS = 200;

/** A flooded line has room for so many events behind the first, or for the work of so many ms. With less, its actor would often be idle. */
const AHEAD_MIN = 1, AHEAD_MS_MIN = 50;

/** The time to spare after a proof: so many turns, up to this part of the caller's time. More would refuse a pool that fits. */
const SPARE_TURNS = 2, SPARE_SHARE = 0.1;

/** Least number of turns between two such refusals. A pool replaces each refused ask at once, and would otherwise lose many. */
const TIGHT_TURNS = 3;

/** Limit of such refusals for one proof. The line of a pool is never empty, and would otherwise refuse asks for good. */
const TIGHT_MAX = 64;

/** Timeouts are alike up to this multiple of each other. */
const ALIKE = 1.2;

/** So much of a pool may be outside its line: one ask, and this part of the others, up to the work of so many ms. */
const AWAY_SHARE = 0.1, AWAY_MS = 250;

/** Up to this length, the work in a line is judged by the usual turn. By the mean, a few slow turns would make a pool a burst. */
const POOL_MAX = 128;

/** How long a line remembers an excess: in ms, or in turns, or in batches or slow turns, if those take longer. */
const MEMORY_MS = 1_000, MEMORY_TURNS = 10, MEMORY_BATCHES = 4;

/** A line is calm once it has refused nothing for so many times that. Random arrivals leave shorter lulls even in a flood. */
const CALM_MEMORIES = 2;

/** Shortest time between two searches of a line, in ms. */
const SEARCH_MS = 20;

/** The time of an ask that may be refused. */
export interface Deadline {
  /** How long its caller waits in all. */
  readonly limitMs: number;
  /** When that ends, by the clock of the line. */
  readonly untilMs: number;
}

/** What an ask that may be refused brings along. These are durations, so the clocks of two nodes may differ. */
export interface AskTime {
  /** How long its caller waits in all. */
  readonly limitMs: number;
  /** How much of that has passed. */
  readonly waitedMs: number;
  /** How many asks for the same actor the caller's node has had no room for, since the one before this. */
  readonly overflow?: number | undefined;
}

/** Counts what overloaded actors do. `actor` is a name, or `type/key`. */
export interface OverloadListener {
  /** Called for each ask that gets `busy` for lack of time. */
  refused(actor: string): void;
  /** Called for each event that has its turn within about a second after a refusal. */
  served(actor: string): void;
}

const none: readonly never[] = [];

export class LoadShedder {
  /** For a line that takes several events at once: how long that may take, in ms. */
  batchMs = 0;
  /** Whether the turns are computations. An ask can then wait unread in its socket for a turn, which rule 3 allows for. */
  isBlocking = false;
  /** Whether other actors wait behind the line. */
  isShared = false;
  /** For a line in which some asks wait far longer than others: the part of the proven timeout that its events must take for a flood. */
  floodShare = 0;
  /** Whether the line is as long as its senders let it get. Its length then shows nothing. */
  isCapped = false;
  readonly #actor: string;
  readonly #listener: OverloadListener | undefined;
  readonly #pace = new Pace();
  #tookAtMs = -Infinity;
  #searchedAtMs = -Infinity;
  /** By how much the offered work has lately exceeded the time for it. Refused asks count too. */
  #excessMs = 0;
  /** The latest time that the line has named. */
  #nowMs = -Infinity;
  /** During a flood: the longest timeout that has proved too short. Otherwise 0. */
  #provenMs = 0;
  /** The same for the line that this one follows, and until when that holds. */
  #followed = { provenMs: 0, untilMs: -Infinity };
  /** For rule 3: the timeout of the latest proof, the time of the first, and how many more asks may be refused. */
  #heldProof: { provenMs: number; atMs: number; left: number } | undefined;
  /** When the line last had to refuse an ask. */
  #refusedAtMs = -Infinity;
  /** Asks that were made before this time may wait for long even in a flood; see `overflowed`. */
  #shortFromMs = -Infinity;
  /** The length of the line at the latest search at which all its asks had half of their time left, and were no burst. */
  #timelyLength = 0;
  /** How many more events may wait before the line has grown. */
  #slack = 0;
  #offeredAtMs = -Infinity;
  /** Since when the excess has made the line overflow. */
  #fullSinceMs = Infinity;
  /** The longest timeout among the asks whose callers have given up since the latest search. */
  #missedMs = 0;
  #missedAtMs = -Infinity;
  #error: RangeError | undefined;

  constructor(actor: string, listener?: OverloadListener) {
    this.#actor = actor;
    this.#listener = listener;
  }

  /** Whether the line is kept short. Otherwise it may forget this object once it is empty. */
  isFlooded(nowMs: number): boolean {
    this.#advance(nowMs);
    return this.#floodMs > 0;
  }

  /**
   * Takes part in the flood of a line whose events wait for the same thing. Otherwise that line would refuse the whole excess,
   * and this one would stay long without ever having proof. A line passes on only a flood of its own.
   */
  follow(leader: LoadShedder, nowMs: number): void {
    if (leader.#provenMs === 0) return;
    const untilMs = nowMs + MEMORY_MS + leader.#pace.slowMs;
    this.#followed = { provenMs: leader.#provenMs, untilMs };
    this.#shortFromMs = leader.#shortFromMs;
  }

  /** Notes the turns of `count` events that have waited since `sinceMs`. */
  took(nowMs: number, sinceMs: number, count: number = 1): void {
    this.#advance(nowMs);
    this.#pace.add(
      Math.max(0, nowMs - Math.max(sinceMs, this.#tookAtMs)),
      count,
    );
    this.#tookAtMs = nowMs;
    if (nowMs - this.#refusedAtMs >= this.#memoryMs) return;
    while (count-- > 0) this.#listener?.served(this.#actor);
  }

  /** Notes events that come to the line, whether it takes them or not. */
  offered(nowMs: number, count: number = 1): void {
    this.#advance(nowMs);
    this.#offeredAtMs = nowMs;
    const { meanMs } = this.#pace;
    if (meanMs === Infinity) return;
    const excessMs = this.#excessMs + count * meanMs;
    this.#excessMs = Math.min(excessMs, this.#memoryMs);
    if (count > 1) this.#searchedAtMs = -Infinity;
  }

  /** Notes a caller that has given up. If its ask has travelled slowly, that happens before the time that this line knows. */
  missed(ask: Deadline | undefined, nowMs: number): void {
    if (
      !this.#isRecent(this.#tookAtMs, nowMs) || !this.#mayRefuse(ask, Infinity)
    ) return;
    // So early, the caller had another reason.
    if (ask.untilMs - nowMs > ask.limitMs / 2) return;
    this.#missedMs = Math.max(this.#missedMs, ask.limitMs);
    this.#missedAtMs = nowMs;
  }

  /**
   * Notes an ask that a limit by count has refused behind `ahead` events. Call `offered` first.
   *
   * Such a line may never let an ask time out. So it is flooded once it has overflowed for about a second, or for as long
   * as an event waits in it. A single burst doesn't do that. The asks that it has taken until then keep their places.
   */
  overflowed(ahead: number, ask: Deadline | undefined, nowMs: number): void {
    if (
      !this.#isRecent(this.#tookAtMs, nowMs) || !this.#mayRefuse(ask, Infinity)
    ) return;
    this.#fullSinceMs = Math.min(this.#fullSinceMs, nowMs);
    const lastingMs = Math.min(ahead * this.#pace.meanMs, this.#memoryMs);
    if (nowMs - this.#fullSinceMs < lastingMs || !this.#hasExcess) return;
    if (this.#provenMs === 0) this.#shortFromMs = nowMs;
    this.#provenMs = Math.max(this.#provenMs, ask.limitMs);
    this.#refusedAtMs = nowMs;
  }

  /**
   * Whether a new ask is refused, which would have `ahead` events before it. Call `offered` first. `beside` counts the events
   * in other flooded lines of the same actor, which also keep it from being idle.
   */
  refuses(
    ahead: number,
    ask: Deadline | undefined,
    nowMs: number,
    beside: number = 0,
  ): boolean {
    if (!this.#mayRefuse(ask, this.#floodMs)) return false;
    // The event that has its turn will have left when this one is the second.
    if (this.#fits(ahead, ask, nowMs, 0, beside - 1)) return false;
    this.#refusedAtMs = nowMs;
    return true;
  }

  /**
   * Returns the asks that the line must refuse now. Call it before the turn of the first. With `isBatch`, their answers leave
   * together, so each must outlast all others. `line` is read several times. `beside` is as for `refuses`.
   */
  shed<Item>(
    line: Iterable<Item>,
    deadlineOf: (item: Item) => Deadline | undefined,
    nowMs: number,
    isBatch: boolean = false,
    beside: number = 0,
  ): readonly Item[] {
    if (Math.abs(nowMs - this.#searchedAtMs) < SEARCH_MS) return none;
    const { usualMs, meanMs } = this.#pace, isKnown = usualMs < Infinity;
    let length = 0, isTimely = true, isFedLate: boolean | undefined;
    for (const item of line) {
      const ask = deadlineOf(item);
      if (!ask || ask.untilMs > nowMs) length++;
      if (!ask) continue;
      // Such a line looks timely only while its asks are new.
      const turnMs = length > POOL_MAX ? meanMs : usualMs;
      const isBurst = isKnown && length * turnMs > ask.limitMs;
      isTimely &&= !isBurst && !isHalfOver(ask, nowMs);
      isFedLate = isFedLate !== false && isHalfOver(ask, this.#offeredAtMs);
    }
    if (isTimely) {
      this.#timelyLength = length;
      this.#slack = Math.min(AWAY_SHARE * length, AWAY_MS / meanMs);
    }
    if (!isKnown) return none;
    if (length <= 1 || !this.#isRecent(this.#searchedAtMs, nowMs)) {
      this.#heldProof = undefined;
    }
    this.#searchedAtMs = nowMs;
    this.#advance(nowMs);
    const held = this.#heldProof;
    const newMs = this.#proof(line, deadlineOf, nowMs, isBatch);
    const tight = newMs > 0 ? none : this.#shedTight(line, deadlineOf, nowMs);
    // Only the proof itself can find that the line has grown. Later refusals make the length of a pool's line vary.
    if (newMs === 0 && (tight.length === 0 || this.#timelyLength > 0)) {
      return tight;
    }
    const provenMs = newMs || held!.provenMs, atMs = held?.atMs ?? nowMs;
    if (newMs > 0) this.#heldProof = { provenMs, atMs, left: TIGHT_MAX };
    // It may have grown elsewhere: in a line that this one follows, or in pages without batches, whose asks all come late.
    const hasGrown = this.#floodMs > 0 || isFedLate ||
      length > this.#timelyLength + this.#slack + 1;
    // Refusals may shorten the line before its excess shows.
    if (hasGrown) this.#timelyLength = 0;
    // From now on, the line may hold asks whose callers have given up and asked again.
    this.#slack = this.#timelyLength / 2;
    const isLong = length * meanMs >= this.floodShare * provenMs;
    const begins = this.#provenMs === 0 && this.#hasExcess &&
      (this.isCapped || hasGrown && isLong);
    if (begins) {
      this.#shortFromMs = -Infinity;
      this.#refusedAtMs = nowMs;
    } else if (tight.length > 0) return tight;
    const isFlooded = this.#provenMs > 0 || begins;
    if (isFlooded) this.#provenMs = provenMs;
    const refused: Item[] = [];
    let ahead = 0;
    for (const item of line) {
      const ask = deadlineOf(item);
      const restMs = ask && isBatch && isFlooded ? this.#shortMsOf(ask) : 0;
      const stays = !this.#mayRefuse(ask, provenMs) ||
        this.#fits(ahead, ask, nowMs, restMs, beside);
      if (stays) ahead++;
      else refused.push(item);
    }
    if (refused.length > 0) this.#refusedAtMs = nowMs;
    return refused;
  }

  /**
   * Counts a refusal, and returns its error. Call it once it is certain that the ask is no repeat.
   *
   * Callers get a copy, with its fields. It has no stack, since a refusal must cost far less than a step.
   */
  refusal(): RangeError {
    this.#listener?.refused(this.#actor);
    if (this.#error) return this.#error;
    const error = new RangeError(overloadText(this.#actor));
    const stack = String(error);
    const fields = { isActorFull: true, isShed: true, stack };
    return this.#error = Object.assign(error, fields);
  }

  /** During a flood, whether its own or one that it follows: the longest timeout that has proved too short. */
  get #floodMs(): number {
    const { provenMs, untilMs } = this.#followed;
    return Math.max(this.#provenMs, this.#nowMs < untilMs ? provenMs : 0);
  }

  get #memoryMs(): number {
    const { meanMs, slowMs } = this.#pace;
    const batchesMs = MEMORY_BATCHES * Math.max(this.batchMs, slowMs);
    return Math.max(MEMORY_MS, MEMORY_TURNS * meanMs, batchesMs);
  }

  get #hasExcess(): boolean {
    return this.#excessMs >= this.#memoryMs / 2;
  }

  /** Whether the line would usually have had no more than its next turn since `atMs`. */
  #isRecent(atMs: number, nowMs: number): boolean {
    return nowMs - atMs <= SHORT_MS + this.#pace.slowMs;
  }

  /**
   * The longest timeout that is too short for this line, or 0. The first ask has its turn now, and so proves nothing.
   *
   * Where all timeouts differ, those just above the proven one would keep a flooded line long. So a long wait proves them too.
   * The answers of a batch leave only after its steps, so its asks are late a turn earlier.
   */
  #proof<Item>(
    line: Iterable<Item>,
    deadlineOf: (item: Item) => Deadline | undefined,
    nowMs: number,
    isBatch: boolean,
  ): number {
    const { meanMs, usualMs } = this.#pace;
    const lateMs = meanMs + (isBatch ? usualMs : 0) + MARGIN_MS;
    const isFresh = this.#isRecent(this.#missedAtMs, nowMs);
    let provenMs = Math.max(this.#floodMs, isFresh ? this.#missedMs : 0);
    let ahead = this.#missedMs = 0;
    for (const item of line) {
      const ask = ahead++ > 0 ? deadlineOf(item) : undefined;
      if (!this.#mayRefuse(ask, Infinity)) continue;
      const { limitMs, untilMs } = ask, leftMs = untilMs - nowMs;
      const isAlike = this.#floodMs > 0 && limitMs <= ALIKE * provenMs;
      const isLate = isAlike && limitMs - leftMs > SHORT_MS ||
        leftMs < lateMs;
      if (isLate) provenMs = Math.max(provenMs, limitMs);
    }
    return provenMs;
  }

  /** A caller that doesn't wait for even one turn means to come back with its id. */
  #mayRefuse(ask: Deadline | undefined, provenMs: number): ask is Deadline {
    return ask !== undefined && ask.limitMs > this.#pace.usualMs + MARGIN_MS &&
      ask.limitMs <= provenMs;
  }

  /** The longest wait in a flood. Without the asks that come during a slow turn, the quick turns after it would leave the actor idle. */
  #shortMsOf({ limitMs }: Deadline): number {
    const ms = this.isShared
      ? SHARED_MS
      : Math.max(SHORT_MS, this.#pace.slowMs);
    return Math.min(ms, limitMs * SHORT_SHARE);
  }

  #fits(
    ahead: number,
    ask: Deadline,
    nowMs: number,
    restMs: number,
    beside: number,
  ): boolean {
    const waitMs = ahead * this.#pace.usualMs,
      madeAtMs = ask.untilMs - ask.limitMs;
    const staysShort = this.#floodMs > 0 && madeAtMs >= this.#shortFromMs &&
      ahead + beside > AHEAD_MIN && ahead * this.#pace.meanMs > AHEAD_MS_MIN;
    if (staysShort && nowMs + waitMs - madeAtMs > this.#shortMsOf(ask)) {
      return false;
    }
    const neededMs = Math.max(waitMs, restMs) + this.#pace.usualMs + MARGIN_MS;
    return neededMs <= ask.untilMs - nowMs;
  }

  /** Counts and returns the ask that rule 3 refuses now, if there is one. The first two stay, so that the actor isn't idle. */
  #shedTight<Item>(
    line: Iterable<Item>,
    deadlineOf: (item: Item) => Deadline | undefined,
    nowMs: number,
  ): readonly Item[] {
    const proof = this.#heldProof, { usualMs } = this.#pace;
    if (!proof || nowMs - this.#refusedAtMs < TIGHT_TURNS * usualMs) {
      return none;
    }
    const blockedMs = this.isBlocking ? usualMs : 0;
    let ahead = 0;
    for (const item of line) {
      const ask = ahead++ > AHEAD_MIN ? deadlineOf(item) : undefined;
      if (!this.#mayRefuse(ask, proof.provenMs)) continue;
      const { limitMs, untilMs } = ask;
      if (untilMs - limitMs <= proof.atMs) continue;
      const spareMs = Math.min(SPARE_TURNS * usualMs, SPARE_SHARE * limitMs);
      const neededMs = ahead * usualMs + blockedMs + MARGIN_MS;
      if (neededMs + spareMs <= untilMs - nowMs) continue;
      this.#refusedAtMs = nowMs;
      if (--proof.left === 0) this.#heldProof = undefined;
      return [item];
    }
    return none;
  }

  /** Lets time pass. A flood ends with its excess, or once the line has stayed short by itself. */
  #advance(nowMs: number): void {
    const passedMs = Math.max(0, nowMs - this.#nowMs);
    this.#excessMs = Math.max(0, this.#excessMs - passedMs);
    this.#nowMs = nowMs;
    if (this.#excessMs === 0) this.#fullSinceMs = Infinity;
    const isCalm = nowMs - this.#refusedAtMs >= CALM_MEMORIES * this.#memoryMs;
    if (this.#excessMs === 0 || isCalm) this.#provenMs = 0;
  }
}

/** The message of a refusal. */
export function overloadText(actor: string): string {
  return `${actor} is busy: it gets more asks than it can answer in time, and hasn't processed this one. Try again after a pause`;
}

let latestTime: AskTime | undefined;

/** The time of a new ask. Most have the same, and share one object. */
export function wholeTime(limitMs: number): AskTime {
  if (latestTime?.limitMs !== limitMs) latestTime = { limitMs, waitedMs: 0 };
  return latestTime;
}

/** The time of an ask that has waited for another `ms`. */
export function later(time: AskTime, ms: number): AskTime {
  const { limitMs, waitedMs, overflow } = time;
  return { limitMs, waitedMs: waitedMs + ms, overflow };
}

/** The deadline of an ask that has arrived at `atMs`. */
export function deadlineAt(
  atMs: number,
  time: AskTime | undefined,
): Deadline | undefined {
  if (!time) return undefined;
  const { limitMs, waitedMs } = time;
  return { limitMs, untilMs: atMs + limitMs - waitedMs };
}

function isHalfOver(ask: Deadline, atMs: number): boolean {
  return ask.untilMs - atMs < ask.limitMs / 2;
}
