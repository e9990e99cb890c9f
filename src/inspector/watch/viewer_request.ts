/**
 * Sends a viewer's event as a request. The viewer waits only briefly for the answer, but the request stays open after that,
 * since an actor withdraws a postponed event whose caller has given up.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { jsonOf } from "./json_value.ts";
import { otherReplies } from "./replies.ts";
import type { ActionOutcome, Sent, SentEvent } from "./source.ts";

/** Less than another node waits for this one, in ms. */
const answerMs = 3_000;

/** How long a request to an actor with a key stays open, in ms. Only an outbox may wait without a limit. */
const requestMs = 7 * 24 * 3_600_000;

interface Answered {
  readonly value: unknown;
  readonly isReply: boolean;
}

/** The handle of an actor with a key. */
export interface Recipient {
  answer(
    event: SentEvent,
    options: { readonly timeoutMs: number },
  ): Promise<Answered>;
}

/** Rejects if the actor refuses the event in time. The node itself reports a step that fails later. */
export function sendToKey(
  recipient: Recipient,
  event: SentEvent,
  clock: Clock,
): Promise<Sent> {
  return sentOf(recipient.answer(event, { timeoutMs: requestMs }), clock);
}

async function sentOf(answer: Promise<Answered>, clock: Clock): Promise<Sent> {
  const late = Promise.withResolvers<void>();
  const timer = clock.setTimeout(late.resolve, answerMs);
  try {
    const answered = await Promise.race([answer, late.promise]);
    if (!answered) return { isPending: true };
    return answered.isReply ? { reply: jsonOf(answered.value) } : {};
  } finally {
    clock.clearTimeout(timer);
  }
}

/** Gives an event for an actor of the tree a `reply`. */
export class ViewerRequest {
  readonly #answer = Promise.withResolvers<unknown>();
  isTaken = false;

  /** `reply` isn't enumerable, so that actors that know nothing of requests don't notice it. */
  attachedTo(event: SentEvent): SentEvent {
    if ("reply" in event) return event;
    const reply = Object.assign(
      (answer: unknown): void => {
        otherReplies.set(reply, false);
        this.#answer.resolve(answer);
      },
      { signal: new AbortController().signal },
    );
    otherReplies.set(reply, true);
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
    const answer = this.#answer.promise
      .then((value) => ({ value, isReply: true }));
    try {
      return { ok: true, ...await sentOf(answer, clock) };
    } catch (error) {
      return {
        ok: false,
        code: "unsupported",
        reason: `The request was sent, and failed: ${reasonOf(error)}`,
      };
    }
  }
}
