/**
 * Decides in which order the actors of a replica get the processor. It goes in rounds, and finishes each, so that nothing starves.
 *
 * 1. A round has the tasks that waited at its start. Called actors go first.
 * 2. A called actor finishes a turn that it has begun ahead of the rest of the round. So its caller waits for only one round.
 * 3. An actor is overloaded if it has lately refused an ask, and has had about 3 % of the time or more. While such actors together
 *    have two thirds of the time, the others that have had less than 8 % have priority: they go first, without waiting for the next round.
 *
 * Priority thus gives them about a third of the time at most, unless a burst arrives at once. Only the time spent in tasks counts, in ms.
 *
 * @module
 */

/** Usage decays exponentially with this time constant. On a busy replica, all usages add up to this value. */
const DECAY_MS = 1_500;

/** The least usage of an overloaded actor, and how long its latest refusal counts. */
const OVERLOADED_MS = 40, REFUSAL_MS = 3_000;

/** Priority holds while the overloaded actors have so many times the usage of the others. */
const RATIO = 2;

/** An actor with this much usage gets no priority. With a backlog of sends, it would use up that of all others. */
const PRIORITY_MS = 120;

/** The time that an actor has lately used. Only `Rounds` changes it. */
export interface Usage {
  ms: number;
  /** When `ms` was last updated. */
  atMs: number;
  refusedAtMs: number;
  /** As of the start of its latest turn. */
  isOverloaded: boolean;
}

export function newUsage(): Usage {
  return { ms: 0, atMs: 0, refusedAtMs: -Infinity, isOverloaded: false };
}

interface Lines<Task> {
  /** Called actors, and those with priority. */
  readonly first: Task[];
  /** Called actors that give way to those with priority. */
  readonly overloaded: Task[];
  readonly woken: Task[];
}

export class Rounds<Task> {
  /** The rest of the current round. Each line has its next task last. */
  #current: Lines<Task> = { first: [], overloaded: [], woken: [] };
  /** Each line has its next task first. */
  #next: Lines<Task> = { first: [], overloaded: [], woken: [] };
  /** The tasks of rule 2. */
  readonly #begun: Task[] = [];
  #nowMs = 0;
  /** The usage of the overloaded actors, less `RATIO` times that of the others. Rule 3 holds while this is positive. */
  #leadMs = 0;

  /** The number of tasks that are left of the current round. */
  get length(): number {
    const { first, overloaded, woken } = this.#current;
    return first.length + overloaded.length + woken.length;
  }

  /** `hasBegun` tells whether the task continues a turn. */
  add(task: Task, usage: Usage, isCalled: boolean, hasBegun: boolean): void {
    if (!hasBegun) {
      usage.isOverloaded = this.#nowMs - usage.refusedAtMs < REFUSAL_MS &&
        this.#msOf(usage) >= OVERLOADED_MS;
    }
    if (isCalled && hasBegun && this.length > 0) this.#begun.push(task);
    else if (this.#hasPriority(usage)) this.#next.first.push(task);
    else if (!isCalled) this.#next.woken.push(task);
    else this.#next[this.#leadMs > 0 ? "overloaded" : "first"].push(task);
  }

  take(): Task | undefined {
    while (this.#begun.length > 0) this.#current.first.push(this.#begun.pop()!);
    if (this.length === 0) this.#beginRound();
    const { first, overloaded, woken } = this.#current;
    return first.pop() ??
      (this.#leadMs > 0 ? this.#next.first.shift() : undefined) ??
      overloaded.pop() ?? woken.pop();
  }

  /** Notes the time that a task has taken. */
  spent(usage: Usage, ms: number): void {
    this.#nowMs += ms;
    usage.ms = this.#msOf(usage) + ms;
    usage.atMs = this.#nowMs;
    this.#leadMs = decayed(this.#leadMs, ms) +
      (usage.isOverloaded ? ms : -RATIO * ms);
  }

  /** Notes that an actor has refused an ask. */
  refused(usage: Usage): void {
    usage.refusedAtMs = this.#nowMs;
  }

  /** The tasks that a caller may have to wait for, in their order as far as it is known. */
  *waiting(): Generator<Task> {
    const { first, overloaded, woken } = this.#current;
    const mayPass = this.#leadMs > 0;
    yield* this.#begun;
    yield* first.toReversed();
    if (mayPass) yield* this.#next.first;
    yield* overloaded.toReversed();
    yield* woken.toReversed();
    if (!mayPass) yield* this.#next.first;
    yield* this.#next.overloaded;
  }

  #hasPriority(usage: Usage): boolean {
    return this.#leadMs > 0 && !usage.isOverloaded &&
      this.#msOf(usage) < PRIORITY_MS;
  }

  #beginRound(): void {
    const lines = this.#next;
    this.#next = this.#current;
    this.#current = lines;
    lines.first.reverse();
    lines.overloaded.reverse();
    lines.woken.reverse();
  }

  #msOf({ ms, atMs }: Usage): number {
    return decayed(ms, this.#nowMs - atMs);
  }
}

function decayed(ms: number, passedMs: number): number {
  return ms * Math.exp(-passedMs / DECAY_MS);
}
