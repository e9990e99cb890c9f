/**
 * Connections to other nodes as processes see them: open, busy, requested or missing. Each has a queue of waiting
 * messages.
 *
 * @module
 */
import type { OutgoingMessage } from "../../wire/distribution/message.ts";
import type { Term } from "../../wire/etf/mod.ts";
import type { Outbox } from "./effects.ts";
import type { Urgency } from "./route.ts";
import { needsReport, Undelivered } from "./undelivered.ts";

/** Limit of messages that wait for one node. Senders get an error for further ones. `Messaging` limits its events itself. */
export const waitingMax = 1_024;

/**
 * A socket gets so many characters of waiting events at once. That is enough to make it busy, so it will ask for more. All
 * of them could exceed `send_queue_bytes_max`.
 */
const portionChars = 16 * 1_048_576;

/** Time limit for a connection, in ms. A handshake takes up to 7 s, and restarts if both nodes dial each other. */
export const connectMsMax = 10_000;

interface ConnectionView {
  readonly node: string;
  /** Whether `nodes()` leaves it out. */
  readonly hidden: boolean;
}

interface Connection {
  /** The port that takes messages; undefined until the connection is open. */
  handle: object | undefined;
  hidden: boolean;
  isBusy: boolean;
  readonly waiting: OutgoingMessage<Term>[];
  /** How many of those are events between actors. */
  events: number;
  /** When to give up a requested connection. */
  deadlineMs: number;
  readonly openedAtMs?: number;
}

export class ConnectionQueues {
  readonly #outbox: Outbox;
  readonly #nowMs: () => number;
  readonly #connections = new Map<string, Connection>();
  /** Number of requested connections. */
  #dials = 0;
  /** Counts dropped messages. */
  readonly unsent: Undelivered;

  constructor(
    outbox: Outbox,
    nowMs: () => number,
    unsent = new Undelivered(outbox),
  ) {
    this.unsent = unsent;
    this.#outbox = outbox;
    this.#nowMs = nowMs;
  }

  /** Whether any connection is requested but not open. */
  get isDialling(): boolean {
    return this.#dials > 0;
  }

  up(): readonly ConnectionView[] {
    return [...this.#connections].filter(([, { handle }]) => handle)
      .map(([node, { hidden }]) => ({ node, hidden }));
  }

  isUp(node: string): boolean {
    return this.#connections.get(node)?.handle !== undefined;
  }

  openedAtMs(node: string): number | undefined {
    return this.#connections.get(node)?.openedAtMs;
  }

  /** Whether senders should pause. */
  isBusy(node: string): boolean {
    const connection = this.#connections.get(node);
    return connection !== undefined &&
      (connection.isBusy || connection.waiting.length > 0);
  }

  /** Whether the queue of that node is full. */
  isFull(node: string): boolean {
    const connection = this.#connections.get(node);
    return connection !== undefined &&
      connection.waiting.length - connection.events >= waitingMax;
  }

  /** Handles an opened connection: sends the waiting messages. */
  opened(node: string, handle: object, hidden: boolean): void {
    const { waiting = [], events = 0 } = this.#connections.get(node) ?? {};
    this.#forget(node);
    const connection = {
      handle,
      hidden,
      isBusy: false,
      waiting,
      events,
      deadlineMs: 0,
      openedAtMs: this.#nowMs(),
    };
    this.#connections.set(node, connection);
    this.#flush(connection);
  }

  /** Handles a lost or failed connection: drops the waiting messages. */
  closed(node: string): void {
    const lost = this.#connections.get(node)?.waiting.filter(needsReport) ?? [];
    this.unsent.add("not_connected", node, lost.length);
    this.#forget(node);
  }

  busy(node: string): void {
    const connection = this.#connections.get(node);
    if (connection) connection.isBusy = true;
  }

  drained(node: string): void {
    const connection = this.#connections.get(node);
    if (!connection) return;
    connection.isBusy = false;
    this.#flush(connection);
  }

  /** Sends a message to another node, or queues it. */
  post(message: OutgoingMessage<Term>, node: string, urgency: Urgency): void {
    const connection = this.#connections.get(node);
    if (!connection) {
      if (urgency !== "answer") enqueue(this.#dial(node), message);
      return;
    }
    const { handle, waiting } = connection;
    const waits = !handle ||
      urgency === "request" && (connection.isBusy || waiting.length > 0);
    if (!waits) this.#outbox.push({ to: "socket", socket: handle, message });
    else if (urgency !== "answer") enqueue(connection, message);
  }

  /** Nodes whose connection did not open in time. */
  overdue(nowMs: number): readonly string[] {
    if (this.#dials === 0) return [];
    return [...this.#connections]
      .filter(([, { handle, deadlineMs }]) => !handle && deadlineMs <= nowMs)
      .map(([node]) => node);
  }

  /** Whether that node is connected, or a connection is requested. */
  has(node: string): boolean {
    return this.#connections.has(node);
  }

  /** All nodes that are connected or for which a connection is requested. */
  nodes(): readonly string[] {
    return [...this.#connections.keys()];
  }

  #forget(node: string): void {
    const connection = this.#connections.get(node);
    if (connection && !connection.handle) this.#dials--;
    this.#connections.delete(node);
  }

  #dial(node: string): Connection {
    const connection: Connection = {
      handle: undefined,
      hidden: false,
      isBusy: false,
      waiting: [],
      events: 0,
      deadlineMs: this.#nowMs() + connectMsMax,
    };
    this.#connections.set(node, connection);
    this.#dials++;
    this.#outbox.push({ to: "dial", node });
    return connection;
  }

  #flush(connection: Connection): void {
    const { handle, waiting } = connection;
    if (!handle) return;
    let end = 0;
    for (let chars = 0; end < waiting.length && chars < portionChars; end++) {
      const message = waiting[end]!;
      this.#outbox.push({ to: "socket", socket: handle, message });
      if (!isEvent(message)) continue;
      connection.events--;
      chars += message.json.length;
    }
    waiting.splice(0, end);
  }
}

function enqueue(connection: Connection, message: OutgoingMessage<Term>): void {
  connection.waiting.push(message);
  if (isEvent(message)) connection.events++;
}

/** `src/protocol/messaging/peer.ts` describes the messages between actors. */
function isEvent(
  message: OutgoingMessage<Term>,
): message is OutgoingMessage<Term> & { readonly type: "actor_messages" } {
  return message.type === "actor_messages" && message.json.startsWith("[0,");
}
