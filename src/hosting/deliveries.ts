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
import { notDurable } from "../keyed/routes.ts";
import type { Clock } from "../ports/world.ts";
import { traced } from "../processes/typed/actor_handle.ts";
import { hostError } from "../api/host_error.ts";
import { hostsEntry } from "../protocol/keyed/entries.ts";
import type { Directory } from "../protocol/messaging/directory.ts";
import { Kind, labelOf } from "../protocol/messaging/keyed_address.ts";
import { type RequestOutcome, Subject } from "../protocol/messaging/outcome.ts";
import { encodeValue } from "../wire/values/encode.ts";
import type { Way, Ways } from "./ways.ts";

/** Time after which an outbox learns that its event waits for a host, in ms. Storing that reason costs it an append. */
const QUIET_MS = 1_250;

export interface DeliveryParts {
  readonly clock: Clock;
  readonly directory: Pick<Directory, "watch">;
  readonly ways: Ways;
  readonly sender: Pick<Sender, "send">;
  readonly router: Pick<KeyedRouter, "request">;
}

/** The unconfirmed events of outboxes for one type, in their order, each with the function that stops sending it. */
interface Line {
  way: Way;
  readonly open: Map<Delivery, () => void>;
  /** The first one at the previous call of `awaited`. */
  first?: Delivery | undefined;
}

export class Deliveries {
  readonly #parts: DeliveryParts;
  readonly #lines = new Map<string, Line>();

  constructor(parts: DeliveryParts) {
    this.#parts = parts;
  }

  /** Returns a function that stops waiting for the outcome. */
  send(delivery: Delivery): () => void {
    const { clock, ways } = this.#parts, { to, failing } = delivery;
    const [type] = partsOf(to), way = ways.find(type, to);
    if (way) return this.#sendBy(way, type, delivery);
    const report = (): void => failing?.(`no node hosts ${type}`);
    const timer = clock.setTimeout(report, QUIET_MS);
    let stopSending: (() => void) | undefined;
    const stopWaiting = ways.wait(type, to, "outbox", Infinity, ({ way }) => {
      clock.clearTimeout(timer);
      stopSending = this.#sendBy(way, type, delivery);
    });
    return () => {
      clock.clearTimeout(timer);
      stopWaiting();
      stopSending?.();
    };
  }

  /** The types whose events wait for a first host, or haven't moved since the previous call. */
  awaited(): readonly string[] {
    const types = new Set(this.#parts.ways.awaited);
    for (const [type, line] of this.#lines) {
      const [first] = line.open.keys();
      if (first && first === line.first) types.add(type);
      line.first = first;
    }
    return [...types];
  }

  #sendBy(way: Way, type: string, delivery: Delivery): () => void {
    if (delivery.message.control) return deliverBy(way, delivery, this.#parts);
    const line = this.#lines.get(type) ?? this.#addLine(type, way);
    this.#redirect(line, way);
    const own: Delivery = {
      ...delivery,
      done: (outcome, cause) => {
        if (line.open.delete(own)) delivery.done(outcome, cause);
      },
    };
    this.#post(line, own);
    return () => {
      line.open.get(own)?.();
      line.open.delete(own);
    };
  }

  #addLine(type: string, way: Way): Line {
    const { directory, ways } = this.#parts,
      line: Line = { way, open: new Map() };
    const follow = (): void => {
      const [first] = line.open.keys(),
        way = first && ways.find(type, first.to);
      if (way) this.#redirect(line, way);
    };
    for (const entry of [type, hostsEntry(type)]) {
      // The route must see the change first.
      directory.watch("hosts", entry, () => queueMicrotask(follow));
    }
    this.#lines.set(type, line);
    return line;
  }

  /** Lets the events follow a type that has changed between keyed and durable, before a later one can overtake them. */
  #redirect(line: Line, way: Way): void {
    if (way === line.way) return;
    line.way = way;
    // The latest first, or it could leave in place of one that was withdrawn.
    for (const stop of [...line.open.values()].reverse()) stop();
    for (const delivery of line.open.keys()) this.#post(line, delivery);
  }

  #post({ way, open }: Line, delivery: Delivery): void {
    // A node that has stopped answers at once.
    open.set(delivery, () => {});
    const stop = deliverBy(way, delivery, this.#parts);
    if (open.has(delivery)) open.set(delivery, stop);
  }
}

function deliverBy(
  way: Way,
  delivery: Delivery,
  { sender, router }: DeliveryParts,
): () => void {
  if (way === "durable") return sender.send(delivery);
  const { from, to, message, done } = delivery;
  if (message.control) {
    const error = notDurable(message.control, way);
    queueMicrotask(() => done(failureOf(error)));
    return () => {};
  }
  const label = labelOf(Kind.SEND_ONCE, `${message.n} ${from}`);
  let isCancelled = false;
  const cancel = router.request(way, to, label, {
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
