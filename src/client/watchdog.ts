/**
 * The one way in which a client notices silence, on a request or a socket.
 *
 * @module
 */
import type { Clock } from "../ports/world.ts";
import { CLIENT_SILENCE_MS } from "../protocol/served.ts";
import { ClientError } from "./error.ts";

export class Watchdog {
  /** Additional time until the next sign of life, as for an upload. */
  graceMs = 0;
  readonly #clock: Clock;
  #heardAtMs: number;
  #timer: unknown;

  /** `advice` ends the message of the error. */
  constructor(clock: Clock, fail: (error: ClientError) => void, advice = "") {
    this.#clock = clock;
    this.#heardAtMs = clock.nowMs();
    const look = (): void => {
      const limitMs = CLIENT_SILENCE_MS + this.graceMs;
      const leftMs = this.#heardAtMs + limitMs - clock.nowMs();
      if (leftMs < 1) {
        const message = `Nothing has arrived for ${limitMs / 1_000} s${advice}`;
        return fail(new ClientError("timeout", message));
      }
      this.#timer = clock.setTimeout(look, Math.min(leftMs, CLIENT_SILENCE_MS));
    };
    look();
  }

  heard(): void {
    this.#heardAtMs = this.#clock.nowMs();
    this.graceMs = 0;
  }

  stop(): void {
    this.#clock.clearTimeout(this.#timer);
  }
}
