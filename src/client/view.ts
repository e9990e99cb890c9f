/**
 * The latest view of an actor that the server has confirmed. Answers and the subscription both bring views, in any order.
 *
 * @module
 */
import type { Position, Result, Shown, Update } from "../protocol/served.ts";
import { type Held, textOf } from "../wire/chunks.ts";
import { bytesOf, heldIn, type Holder, parsed } from "./held.ts";
import { ASK_CHUNK_CHARS } from "./limits.ts";
import { shared } from "./shared_parts.ts";
import { type Snapshot, snapshotOf } from "./snapshot.ts";

/** `unordered`: the view is of another epoch, which may be earlier or later. */
type Outcome = "taken" | "older" | "unordered";

export class ConfirmedView implements Holder {
  partial = "";
  /** The program's copy of `data`. */
  snapshot: Snapshot | undefined;
  data: Shown["snapshot"];
  /** A new object whenever a view is taken. */
  version: Position | undefined;
  /** What the subscription has brought last. Its next patch applies to this. */
  streamed: Shown["snapshot"];
  readonly #hasKey: boolean;
  readonly #newSalt: () => number;
  /** The chunks of `data`, once an `ask` has needed them. */
  #held: Held | undefined;
  /** The epoch that the subscription can't be behind. */
  #streamEpoch: string | undefined;
  /** The version when the subscription was requested, until its first update. */
  #beforeStream: Position | undefined;

  constructor(hasKey: boolean, newSalt: () => number) {
    this.#newSalt = newSalt;
    this.#hasKey = hasKey;
  }

  get isDurable(): boolean {
    return this.version !== undefined && this.#isDurable(this.version);
  }

  /** The version stays, so that no older view follows. */
  clear(): void {
    this.snapshot = undefined;
    this.data = undefined;
    this.streamed = undefined;
    this.#held = undefined;
    this.partial = "";
  }

  /** The chunks to which the answer to an `ask` may refer, if their hashes fit into `room` bytes. */
  held(room: number): Held | undefined {
    const held = this.#held ??=
      heldIn([this], ASK_CHUNK_CHARS, room, this.#newSalt())[0];
    return held && bytesOf(held) <= room ? held : undefined;
  }

  /** Restores the snapshot of an answer that refers to these chunks. */
  whole(result: Result, held: Held | undefined): Result {
    if (!result.chunks) return result;
    // If the checksum is wrong, the retry needs another salt.
    this.#held = undefined;
    const text = result.chunks.map((piece) => textOf(piece, held)).join("");
    return { ...result, snapshot: parsed(text, result.sum, held) };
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
    this.partial = "";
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
      this.#held = undefined;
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
