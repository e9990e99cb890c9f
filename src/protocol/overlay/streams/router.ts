/**
 * Chooses the path of each frame that a node sends.
 *
 * Shared data takes the group, and all other frames take unicast. After a timeout, they also take a second path, until a
 * ping shows that unicast works: the group, or in a unicast overlay another node.
 *
 * @module
 */
import type {
  DataFrame,
  Frame,
  PingFrame,
  StreamFrame,
} from "../../../wire/gossiperl/frames.ts";
import type { Directory } from "./directory.ts";
import type { ClientRecipient, Link } from "./link.ts";
import type { Destination, Output } from "./output.ts";

export const group: Destination = { socket: "nodes" };

/** Shortest time between two pings of a node, in ms. */
const pingEveryMs = 250;

/** Pause after which frames no longer go through another node, in ms. */
const relayMsMax = 2_000;

export interface RouterHost {
  readonly output: Output;
  readonly directory: Directory;
  isMulticast(): boolean;
  nowMs(): number;
}

export class Router {
  readonly #host: RouterHost;

  constructor(host: RouterHost) {
    this.#host = host;
  }

  /** Sends a frame of this node or of one of its clients to its recipients. */
  send(frame: StreamFrame): void {
    const { output } = this.#host;
    const isMulticast = this.#host.isMulticast();
    const isShared = isMulticast && frame.kind === "data" && frame.isShared;
    // Two copies of each segment would crowd a slow link.
    const isBulk = frame.kind === "data" && frame.segment && !frame.isUrgent;
    let second: Destination | undefined;
    for (const link of this.#linksOf(frame)) {
      if (isShared && !link.isLocal) second = group;
      else {
        const other = this.#secondPath(link, frame.isUrgent);
        second = other ?? second;
        if (other !== group || !isBulk) output.send(frame, link.destination);
      }
    }
    if (!second) return;
    output.send(isMulticast ? frame : { ...frame, needsRelay: true }, second);
  }

  /** Passes on the frame of a unicast node that may not reach its recipients itself. */
  relay(frame: StreamFrame, from: Link): void {
    if (from.isLocal || this.#host.isMulticast()) return;
    for (const link of this.#linksOf(frame)) {
      if (link.isLocal || link === from) continue;
      this.#host.output.send({ ...frame, needsRelay: false }, link.destination);
    }
  }

  /** Passes another node's frame to its recipients on this host, and returns them. */
  passToClients(frame: DataFrame): readonly ClientRecipient[] {
    const { directory, output } = this.#host;
    const passed: ClientRecipient[] = [];
    for (const recipient of frame.recipients) {
      const client = directory.link(recipient.to);
      if (!client?.isLocal || client.hasEnded) continue;
      if (passed.some((each) => each.client === client)) continue;
      output.send({ ...frame, recipients: [recipient] }, client.destination);
      passed.push({ client, recipient });
    }
    return passed;
  }

  /** Sends a frame about subscriptions to one member. Other nodes don't pass these on. */
  sendTo(link: Link, frame: Frame, isUrgent: boolean = false): void {
    const { output } = this.#host;
    output.send(frame, link.destination);
    if (this.#host.isMulticast() && this.#secondPath(link, isUrgent)) {
      output.send(frame, group);
    }
  }

  receivePing(link: Link, { kind }: PingFrame): void {
    if (kind === "pong") link.doubtedAtMs = undefined;
    else {
      const pong = { kind: "pong", to: link.session } as const;
      this.#host.output.send(pong, link.destination);
    }
  }

  #linksOf(frame: StreamFrame): readonly Link[] {
    const links: Link[] = [];
    for (const { to } of frame.kind === "data" ? frame.recipients : [frame]) {
      const link = this.#host.directory.subscriber(to)?.link;
      if (link && !link.hasEnded && !links.includes(link)) links.push(link);
    }
    return links;
  }

  #secondPath(link: Link, isUrgent: boolean): Destination | undefined {
    if (link.isLocal || !isUrgent && link.doubtedAtMs === undefined) {
      return undefined;
    }
    const nowMs = this.#host.nowMs();
    // Relaying burdens another node, so after a pause it needs a new timeout.
    const isStale = !isUrgent && nowMs - link.doubtedAtMs! >= relayMsMax;
    if (isStale && !this.#host.isMulticast()) return undefined;
    link.doubtedAtMs = nowMs;
    if (nowMs - link.pingedAtMs >= pingEveryMs) {
      link.pingedAtMs = nowMs;
      const ping = { kind: "ping", to: link.session } as const;
      this.#host.output.send(ping, link.destination);
    }
    return this.#host.isMulticast() ? group : this.#relayFor(link);
  }

  /** The other node that was heard from most recently. */
  #relayFor(link: Link): Destination | undefined {
    let relay: Link | undefined;
    for (const other of this.#host.directory.nodes()) {
      const isNewer = other.heardAtMs > (relay ?? link).heardAtMs;
      if (isNewer) relay = other;
    }
    return relay?.destination;
  }
}
