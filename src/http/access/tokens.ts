/**
 * Access tokens of overlays. Each gives full access to one overlay until the overlay is removed. Tokens are looked up by
 * their hash, so that the time of a lookup reveals nothing about valid tokens.
 *
 * @module
 */
import { createHash } from "node:crypto";
import type { EventStream } from "../../api/event_stream.ts";
import type { NodeEvent } from "../../api/events.ts";
import type { Random } from "../../ports/world.ts";

/** 256 bits, too many to guess. */
const tokenBytes = 32;

/** Creates a token when it is first needed. */
export class OverlayTokens {
  readonly #random: Random;
  readonly #tokens = new Map<string, string>();
  /** Overlay names by the hash of their token. */
  readonly #overlays = new Map<string, string>();

  readonly #unsubscribe: () => void;

  constructor(random: Random, events: EventStream<NodeEvent>) {
    this.#random = random;

    this.#unsubscribe = events.listen((event) => {
      if (event.type !== "overlay_stopped") return;
      const token = this.#tokens.get(event.overlay);
      if (token === undefined) return;
      this.#tokens.delete(event.overlay);
      this.#overlays.delete(hash(token));
    });
  }

  /** Stops listening to the node. */
  end(): void {
    this.#unsubscribe();
  }

  of(overlay: string): string {
    const known = this.#tokens.get(overlay);
    if (known !== undefined) return known;
    const token = this.#random.bytes(tokenBytes).toHex();
    this.#tokens.set(overlay, token);
    this.#overlays.set(hash(token), overlay);
    return token;
  }

  overlayOf(token: string): string | undefined {
    return this.#overlays.get(hash(token));
  }
}

/** A key for looking up a secret in a map without leaking it through timing. */
export function hash(secret: string): string {
  return createHash("sha256").update(secret).digest("base64");
}
