/**
 * Gives an event from a viewer a `reply`, and waits for the answer if the actor reads it.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { jsonOf } from "./json_value.ts";
import type { ActionOutcome, SentEvent } from "./source.ts";

/** Less than another node waits for this one, in ms. */
const answerMs = 3_000;

export class ViewerRequest {
  readonly #answer = Promise.withResolvers<unknown>();
  readonly #abort = new AbortController();
  isTaken = false;

  /** `reply` isn't enumerable, so that actors that know nothing of requests don't notice it. */
  attachedTo(event: SentEvent): SentEvent {
    if ("reply" in event) return event;
    const reply = Object.assign(
      (answer: unknown): void => this.#answer.resolve(answer),
      { signal: this.#abort.signal },
    );
    // An actor may read `reply` after the viewer has been told that the event was sent.
    this.#answer.promise.catch(() => {});
    return Object.defineProperty({ ...event }, "reply", {
      get: () => {
        this.isTaken = true;
        return reply;
      },
    });
  }

  async outcome(clock: Clock): Promise<ActionOutcome> {
    const late = Promise.withResolvers<never>();
    const timer = clock.setTimeout(
      () => late.reject(new Error(`no answer within ${answerMs / 1_000} s`)),
      answerMs,
    );
    try {
      return {
        ok: true,
        reply: jsonOf(await Promise.race([this.#answer.promise, late.promise])),
      };
    } catch (error) {
      this.#abort.abort(error);
      return {
        ok: false,
        code: "unsupported",
        reason: `The request was sent, and failed: ${reasonOf(error)}`,
      };
    } finally {
      clock.clearTimeout(timer);
    }
  }
}
