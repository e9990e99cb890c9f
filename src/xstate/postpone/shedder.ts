/**
 * What the postponed events need of `protocol/general/load_shedder.ts`, which this layer can't import. That file describes it.
 *
 * @module
 */

export interface Deadline {
  readonly limitMs: number;
  readonly untilMs: number;
}

export interface Shedder {
  isFlooded(nowMs: number): boolean;
  took(nowMs: number, sinceMs: number): void;
  offered(nowMs: number): void;
  missed(ask: Deadline | undefined, nowMs: number): void;
  overflowed(ahead: number, ask: Deadline | undefined, nowMs: number): void;
  refuses(ahead: number, ask: Deadline | undefined, nowMs: number): boolean;
  shed<Item>(
    line: Iterable<Item>,
    deadlineOf: (item: Item) => Deadline | undefined,
    nowMs: number,
  ): readonly Item[];
  refusal(): Error;
}
