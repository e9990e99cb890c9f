/**
 * What a client publishes to a node that reads only envelopes. It sends the next one with each acknowledgement, so that
 * a burst doesn't overflow the node's socket.
 *
 * @module
 */
import type { StreamEvent } from "../../../wire/gossiperl/batch.ts";
import { encodeEnvelope } from "../../../wire/gossiperl/envelope.ts";
import { AgeMap } from "../../general/age_map.ts";
import { Redelivery, type RedeliverySettings } from "../redelivery.ts";
import type { TakenEvent } from "../streams/stream.ts";

/** Envelopes that may be unacknowledged. */
export const envelopesInFlightMax = 64;

/** The name under which {@linkcode Redelivery} tracks the node. */
const theNode = "node";

export class ClientEnvelopes {
  readonly pending: Redelivery;
  /** The largest envelope that fits into a datagram, which depends on the cipher. */
  bytesMax: () => number = () => Infinity;
  readonly #unsent = new AgeMap<Uint8Array>();
  readonly #inFlight = new Set<string>();

  constructor(settings: RedeliverySettings) {
    this.pending = new Redelivery(settings);
  }

  /** Keeps an event until the node acknowledges it, or returns why it can't. */
  publish(
    event: StreamEvent,
    nowMs: number,
  ): "too_large" | "queue_full" | undefined {
    const bytes = encodeEnvelope(event);
    if (bytes.length > this.bytesMax()) return "too_large";
    const isKept = this.pending.await({ ...event, bytes }, [theNode], nowMs);
    if (!isKept) return "queue_full";
    this.#unsent.set(event.id, bytes);
  }

  /** Records that the node has acknowledged an envelope. */
  settle(id: string): void {
    this.pending.settle(id, theNode);
  }

  /** The envelopes to send for the first time. */
  takeUnsent(): readonly Uint8Array[] {
    for (const id of this.#inFlight) {
      if (!this.pending.has(id)) this.#inFlight.delete(id);
    }
    const taken: Uint8Array[] = [];
    while (
      this.#unsent.size > 0 && this.#inFlight.size < envelopesInFlightMax
    ) {
      const [id, bytes] = this.#unsent.oldest()!;
      this.#unsent.delete(id);
      if (!this.pending.has(id)) continue;
      this.#inFlight.add(id);
      taken.push(bytes);
    }
    return taken;
  }

  /** Removes all events, for a node that reads streams. */
  takeAll(): readonly TakenEvent[] {
    const taken = this.pending.take(theNode, () => true);
    this.takeUnsent();
    return taken;
  }
}
