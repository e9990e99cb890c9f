/**
 * Refuses the postponed asks of an overloaded actor. Each type of event has its own shedder, since types may wait for different
 * things. A type has one only while its events are taken in their order, and no guard reads their payload.
 *
 * `protocol/general/load_shedder.ts` has the rules, and describes the first two interfaces. This layer can't import it.
 *
 * @module
 */

export interface Deadline {
  readonly limitMs: number;
  readonly untilMs: number;
}

export interface Shedder {
  isFlooded(nowMs: number): boolean;
  follow(leader: Shedder, nowMs: number): void;
  took(nowMs: number, sinceMs: number): void;
  offered(nowMs: number): void;
  missed(ask: Deadline | undefined, nowMs: number): void;
  overflowed(ahead: number, ask: Deadline | undefined, nowMs: number): void;
  refuses(
    ahead: number,
    ask: Deadline | undefined,
    nowMs: number,
    beside: number,
  ): boolean;
  shed<Item>(
    line: Iterable<Item>,
    deadlineOf: (item: Item) => Deadline | undefined,
    nowMs: number,
  ): readonly Item[];
  refusal(): Error;
}

/** A postponed event. */
interface Waiting {
  readonly event: { readonly type: string };
  readonly sinceMs: number;
  readonly deadline?: Deadline | undefined;
  readonly redirected?: object;
  readonly isPinned?: boolean;
}

/** The events that wait at the actor's own machine, by type. */
type Lines<Each> = ReadonlyMap<string, ReadonlySet<Each>>;

/** A shorter turn holds up no other event, in ms. */
const INSTANT_MS = 5;

export class Shedders {
  readonly #newShedder: () => Shedder;
  readonly #byType = new Map<string, Shedder>();
  /** The types whose latest event has held up the next one. Refusing the others, such as reads, would save no time. */
  readonly #slow = new Set<string>();
  /** The latest event that has had its turn. */
  #takenType: string | undefined;
  #takenAtMs = 0;

  constructor(newShedder: () => Shedder) {
    this.#newShedder = newShedder;
  }

  get isEmpty(): boolean {
    return this.#byType.size === 0;
  }

  get(type: string): Shedder | undefined {
    return this.#byType.get(type);
  }

  /** Returns the shedder of a type, which is new if that had none. */
  add(type: string): Shedder {
    let shedder = this.#byType.get(type);
    if (!shedder) this.#byType.set(type, shedder = this.#newShedder());
    return shedder;
  }

  delete(type: string): void {
    this.#byType.delete(type);
  }

  isFlooded(nowMs: number): boolean {
    return this.#byType.values().some((each) => each.isFlooded(nowMs));
  }

  /** Whether a new ask is refused. `isFull` says that the actor has no room for it anyway. */
  refuses(
    type: string,
    ask: Deadline,
    lines: Lines<Waiting>,
    isFull: boolean,
    nowMs: number,
  ): boolean {
    if (this.#isSpared(type, nowMs)) return false;
    // The event that has its turn is ahead too.
    const shedder = this.#byType.get(type)!, ahead = lines.get(type)!.size + 1;
    if (isFull) shedder.overflowed(ahead, ask, nowMs);
    let beside = 0;
    for (const [other, each] of this.#byType) {
      if (other === type || !each.isFlooded(nowMs)) continue;
      beside += lines.get(other)?.size ?? 0;
    }
    return shedder.refuses(ahead, ask, nowMs, beside);
  }

  /**
   * Notes the turn of an event, and returns the asks of its line that come too late.
   *
   * @param isReady Whether the machine would take all events of this one's type now.
   */
  take<Each extends Waiting>(
    { event: { type }, sinceMs }: Each,
    lines: Lines<Each>,
    isReady: (first: Each) => boolean,
    nowMs: number,
  ): readonly Each[] {
    this.#noteTurn(type, nowMs);
    const shedder = this.#byType.get(type);
    if (!shedder) return [];
    shedder.took(nowMs, sinceMs);
    if (this.#isSpared(type, nowMs)) return [];
    for (const [other, [first]] of shedder.isFlooded(nowMs) ? lines : []) {
      const follows = other !== type && this.#slow.has(other);
      if (follows && isReady(first!)) this.add(other).follow(shedder, nowMs);
    }
    // A caller that has got `timeout` relies on its id. An event that has led its machine to a target has had an effect.
    const deadlineOf = (
      { deadline, redirected, isPinned }: Each,
    ): Deadline | undefined =>
      deadline && deadline.untilMs > nowMs && !redirected && !isPinned
        ? deadline
        : undefined;
    return shedder.shed(lines.get(type)!, deadlineOf, nowMs);
  }

  /** Whether the events of this type take no time, and those that do are being kept few. */
  #isSpared(type: string, nowMs: number): boolean {
    return !this.#slow.has(type) &&
      this.#slow.values().some((slow) => this.get(slow)?.isFlooded(nowMs));
  }

  /** Notes whether the previous event has held up this one. */
  #noteTurn(type: string, nowMs: number): void {
    const previous = this.#takenType;
    if (previous !== undefined) {
      if (nowMs - this.#takenAtMs < INSTANT_MS) this.#slow.delete(previous);
      else this.#slow.add(previous);
    }
    this.#takenType = type;
    this.#takenAtMs = nowMs;
  }
}
