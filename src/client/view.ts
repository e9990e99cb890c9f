/**
 * The latest view of an actor that the server has confirmed. Answers and the subscription both bring views, in any order.
 *
 * @module
 */
import type { Position, Shown, Update } from "../protocol/served.ts";
import { shared } from "./shared_parts.ts";
import { type Snapshot, snapshotOf } from "./snapshot.ts";

/** `unordered`: the view is of another epoch, which may be earlier or later. */
type Outcome = "taken" | "older" | "unordered";

export class ConfirmedView {
  /** The program's copy of `data`. */
  snapshot: Snapshot | undefined;
  data: Shown["snapshot"];
  /** A new object whenever a view is taken. */
  version: Position | undefined;
  /** What the subscription has brought last. Its next patch applies to this. */
  streamed: Shown["snapshot"];
  readonly #hasKey: boolean;
  /** The epoch that the subscription can't be behind. */
  #streamEpoch: string | undefined;
  /** The version when the subscription was requested, until its first update. */
  #beforeStream: Position | undefined;

  constructor(hasKey: boolean) {
    this.#hasKey = hasKey;
  }

  /** The version stays, so that no older view follows. */
  clear(): void {
    this.snapshot = this.data = this.streamed = undefined;
  }

  /** Notes that a subscription begins. Returns its `known`. */
  request(): number | undefined {
    const version = this.#beforeStream = this.version;
    this.#streamEpoch = version?.[0];
    return version && this.#isDurable(version) ? version[1] : undefined;
  }

  takeUpdate({ version, snapshot, patch, isRewound }: Update): Outcome {
    const isNext = patch !== undefined && this.data &&
      this.streamed === this.data;
    const [epoch] = version!, before = this.#beforeStream ?? this.version;
    this.streamed = isNext ? snapshot : shared(this.data, snapshot);
    this.#beforeStream = undefined;
    if (!this.#isInOrder(epoch, this.#streamEpoch)) {
      return epoch === this.#streamEpoch ? "older" : "unordered";
    }
    this.#streamEpoch = epoch;
    return this.#growth(version!, isRewound && before === this.version) < 0
      ? "older"
      : this.#take(version!, this.streamed, isNext && patch);
  }

  /** `before` is the version when the call began. */
  takeAnswer(
    { version, snapshot }: Shown,
    before: Position | undefined,
  ): Outcome {
    if (!this.#isInOrder(version[0], before?.[0])) return "unordered";
    const isReadLater = before === this.version;
    // One version has several views if the user's role changes. The one that was read later counts.
    return this.#growth(version, isReadLater) < (isReadLater ? 0 : 1)
      ? "older"
      : this.#take(version, shared(this.data, snapshot));
  }

  /** Epochs can't be compared. Another one is surely later only if the current one was known before it was read. */
  #isInOrder(epoch: string, knownBefore: string | undefined): boolean {
    const current = this.version?.[0];
    return current === epoch || current === knownBefore;
  }

  /** A durable actor that was read after the current view had arrived is never older, although its store may have gone back. */
  #growth(version: Position, isReadLater = false): number {
    const isNewer = isReadLater && this.#isDurable(version);
    return isNewer || version[0] !== this.version?.[0]
      ? Infinity
      : version[1] - this.version[1];
  }

  /** `patch` has made `data` from the current data, if it is given. */
  #take(version: Position, data: Shown["snapshot"], patch?: unknown): Outcome {
    if (data !== this.data) {
      this.snapshot = data && snapshotOf(data, this.data, patch);
    }
    this.data = data;
    this.version = version;
    return "taken";
  }

  /** Actors in memory have epochs. */
  #isDurable([epoch]: Position): boolean {
    return epoch === "" && this.#hasKey;
  }
}
