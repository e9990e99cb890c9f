/**
 * Sends a viewer's event as a request. The viewer waits only briefly for the answer, but the request stays open after that,
 * since an actor withdraws a postponed event whose caller has given up.
 *
 * @module
 */
import { type AnyRef, logicOf } from "../../otp/mod.ts";
import { inTime } from "../../ports/in_time.ts";
import { postponedOf } from "../../xstate/postpone/queue.ts";
import { typesOf } from "../../xstate/requests.ts";
import type { Clock } from "../../ports/world.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { ADDED_REPLY } from "../../wire/values/encode.ts";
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
  const answered = await inTime(clock, answerMs, answer);
  if (!answered) return { isPending: true };
  return answered.isReply ? { reply: jsonOf(answered.value) } : {};
}

/** Sends an event to an actor of the tree, with a `reply` like that of an `ask`. */
export class ViewerRequest {
  readonly #answer = Promise.withResolvers<unknown>();
  /** Whether the actor has taken `reply`, or has postponed an event that it will answer. */
  isOwed = false;

  send(ref: AnyRef, given: SentEvent): void {
    if ("reply" in given) return ref.send(given);
    const reply = Object.assign(
      (answer: unknown): void => {
        otherReplies.set(reply, false);
        this.#answer.resolve(answer);
      },
      { signal: new AbortController().signal, [ADDED_REPLY]: true },
    );
    otherReplies.set(reply, true);
    // An actor may read `reply` after the viewer has been told that the event was sent.
    this.#answer.promise.catch(() => {});
    const take = (): unknown => {
      this.isOwed = true;
      return reply;
    };
    const event = { ...given };
    const types = typesOf(logicOf(ref) ?? {}),
      isRequest = types.has(event.type);
    types.offerReply(event, { take, isRequest });
    ref.send(event);
    const waiting = isRequest && postponedOf(ref)?.all() || [];
    if (waiting.some((each) => each.event === event)) this.isOwed = true;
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
