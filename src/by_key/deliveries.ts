/**
 * Sends what a replica sends by itself, above all the events in the outboxes of durable actors. Their recipients may be keyed.
 *
 * @module
 */
import type { Delivery, Sender } from "../durable/caller/sender.ts";
import {
  type EventMessage,
  type Outcome,
  partsOf,
} from "../durable/format/message.ts";
import type { KeyedRouter } from "../keyed/router.ts";
import { notDurable, type Route } from "../keyed/routes.ts";
import type { Clock } from "../ports/world.ts";
import { traced } from "../processes/typed/actor_handle.ts";
import { hostError } from "../processes/typed/request_errors.ts";
import { Kind, labelOf } from "../protocol/messaging/keyed_address.ts";
import { type RequestOutcome, Subject } from "../protocol/messaging/outcome.ts";
import { encodeValue } from "../wire/values/encode.ts";
import type { Way, Ways } from "./ways.ts";

/** Time after which an outbox learns that its event waits for a host, in ms. Storing that reason costs it an append. */
const QUIET_MS = 1_250;

export interface DeliveryParts {
  readonly clock: Clock;
  readonly ways: Ways;
  readonly sender: Pick<Sender, "send">;
  readonly router: Pick<KeyedRouter, "request">;
}

/** Returns a function that stops waiting for the outcome. */
export function deliver(delivery: Delivery, parts: DeliveryParts): () => void {
  const { clock, ways } = parts, { to, failing } = delivery;
  const [type] = partsOf(to), way = ways.find(type, to);
  if (way) return deliverBy(way, delivery, parts);
  const report = (): void => failing?.(`no node hosts ${type}`);
  const timer = clock.setTimeout(report, QUIET_MS);
  let stopSending: (() => void) | undefined;
  const stopWaiting = ways.wait(type, to, "outbox", Infinity, ({ way }) => {
    clock.clearTimeout(timer);
    stopSending = deliverBy(way, delivery, parts);
  });
  return () => {
    clock.clearTimeout(timer);
    stopWaiting();
    stopSending?.();
  };
}

function deliverBy(
  way: Way,
  delivery: Delivery,
  { sender, router }: DeliveryParts,
): () => void {
  return way === "durable"
    ? sender.send(delivery)
    : deliverToKeyed(way, delivery, router);
}

function deliverToKeyed(
  route: Route,
  { from, to, message, done }: Delivery,
  router: DeliveryParts["router"],
): () => void {
  if (message.control) {
    const error = notDurable(message.control, route);
    queueMicrotask(() => done(failureOf(error)));
    return () => {};
  }
  const label = labelOf(Kind.SEND_ONCE, `${message.n} ${from}`);
  let isCancelled = false;
  const cancel = router.request(route, to, label, {
    subject: Subject.EVENT,
    content: textOf(message),
    deadlineMs: Infinity,
    // An outbox keeps its events when the node stops.
    isWork: false,
    // An actor of this node answers at once, which an outbox doesn't expect.
    settle: (outcome) =>
      queueMicrotask(() => isCancelled || done(outcomeOf(outcome))),
  });
  return () => {
    isCancelled = true;
    cancel();
  };
}

function textOf({ event, trace }: EventMessage): string {
  const text = typeof event === "string" ? event : encodeValue(event);
  return traced(text, trace);
}

function outcomeOf(outcome: RequestOutcome): Parameters<Delivery["done"]>[0] {
  if (outcome.ok) return { type: "done" };
  const { code, error } = outcome;
  return code === "closed" ? code : failureOf(error ?? new Error(code));
}

function failureOf(thrown: unknown): Outcome {
  const error = encodeValue(hostError(thrown), { lenient: true });
  return { type: "failure", code: "error", error, isFinal: true };
}
