/**
 * Finds the way to a durable actor: within this process, over a connection, or through the store.
 *
 * @module
 */
import {
  type Batch,
  done,
  type Message,
  type Outcome,
  type Reply,
  typeNameOf,
} from "../format/message.ts";
import { NO_SENDER } from "../format/codes.ts";
import type { Lease } from "../cluster/lease.ts";
import { type Address, type Links, processOf } from "../cluster/links.ts";
import { ownerOf } from "../cluster/placement.ts";
import type { Relay } from "../cluster/relay.ts";

/** How long an attempt to deliver messages may take, in ms, and how far that grows for a slow store. */
export const ATTEMPT_MS = 5_000, ATTEMPT_MS_MAX = 20_000;

/** What a node with a store adds. */
export interface Local {
  readonly lease: Lease;
  readonly relay: Relay;
  readonly host: {
    accept(batch: Batch, reply: Reply): void;
    receive(batch: Batch): Promise<readonly Outcome[]>;
    fullnessWith(id: string, count: number): number;
    watch(
      id: string,
      seq: number,
      waitMs: number,
      signal?: AbortSignal,
      isForAnswers?: boolean,
    ): Promise<Outcome>;
  };
}

/** A wait for the snapshot after `seq`. */
export interface Watch extends Pick<Message, "mirror"> {
  readonly seq: number;
  /** How long the caller waits, in ms. */
  readonly leftMs: number;
  /** How long another node may keep the request, in ms. It doesn't learn that the caller has left. */
  readonly remoteMs: number;
  readonly signal: AbortSignal | undefined;
  /** As in the message `watch`. */
  readonly isForAnswers?: true;
}

export class Router {
  readonly #links: Links;
  readonly #local: () => Local | undefined;
  /** Connected nodes that have had a lease in this node's store. Undefined until the leases are known. */
  #sharing: Set<string> | undefined;
  /** For each connected host of a type without such a lease, after how many renewals in a row that was so. */
  #strangers = new Map<string, number>();

  constructor(links: Links, local: () => Local | undefined) {
    this.#links = links;
    this.#local = local;
  }

  /** Where messages for an actor go first; undefined if nothing hosts its type. That process knows of a holder. */
  entryOf(id: string): Address | undefined {
    const type = typeNameOf(id);
    const links = this.#links;
    return ownerOf(id, this.#onThisStore(type, links.takersOf(type))) ??
      this.#local()?.lease.ownerOf(id, type) ??
      ownerOf(id, this.#onThisStore(type, links.hostsOf(type)));
  }

  /**
   * Notes which connected hosts of these types share this node's store. Call it after each renewal of the lease. Returns a
   * warning for each that has newly turned out to use another store.
   */
  compareStores(types: readonly string[]): readonly string[] {
    const links = this.#links, before = this.#strangers;
    const leased = this.#local()!.lease.others.map(({ node }) => node);
    // A node that is paused loses its lease, but stays connected.
    const connected = types.flatMap((type) => links.hostsOf(type));
    const kept = connected.filter((node) => this.#sharing?.has(node));
    const sharing = this.#sharing = new Set([links.node, ...leased, ...kept]);
    this.#strangers = new Map();
    return types.flatMap((type) =>
      links.takersOf(type).filter((node) => {
        if (sharing.has(node)) return false;
        const key = `${type}/${node}`, count = (before.get(key) ?? 0) + 1;
        this.#strangers.set(key, count);
        // The first renewal may have read the leases just before the node took its own.
        return count === 2;
      }).map((node) =>
        `${node} hosts ${type} too, but on another store, so the two nodes have separate actors with the same keys. Give all nodes that host a type the same store`
      )
    );
  }

  /** On another store, an actor of a type that this node hosts would start from nothing. */
  #onThisStore(type: string, nodes: readonly string[]): readonly string[] {
    const sharing = this.#sharing;
    if (!sharing || nodes.every((node) => sharing.has(node))) return nodes;
    return this.#links.hostsOf(type).includes(this.#links.node)
      ? nodes.filter((node) => sharing.has(node))
      : nodes;
  }

  /** How full an actor would be if it postponed so many further events, as far as this node knows. */
  fullnessWith(id: string, count: number): number {
    return this.#local()?.host.fullnessWith(id, count) ?? 0;
  }

  /** The host of this node, if the address leads there. */
  hostAt(address: Address): Local["host"] | undefined {
    return this.connected(address) === this.#links.node
      ? this.#local()!.host
      : undefined;
  }

  /** Rejects if the messages must be sent again. */
  deliver(to: Address, batch: Batch): Promise<readonly Outcome[]> {
    const node = this.connected(to);
    if (node === undefined) {
      return this.#local()!.relay.deliver(to, batch, ATTEMPT_MS_MAX);
    }
    if (node === this.#links.node) return this.#local()!.host.receive(batch);
    return this.#links.deliver(node, batch, ATTEMPT_MS);
  }

  /** Waits at the connected node that should run the actor, or else for a change in the store. */
  watch(id: string, watch: Watch): Promise<Outcome> {
    const to = this.entryOf(id);
    if (to === undefined) return Promise.resolve(done);
    const { seq, leftMs, remoteMs, signal, mirror, isForAnswers } = watch;
    const node = this.connected(to) ?? this.#links.node;
    if (node === this.#links.node) {
      return this.#local()!.host.watch(id, seq, leftMs, signal, isForAnswers);
    }
    const waitMs = Math.min(leftMs, remoteMs);
    const message: Message = {
      n: 0,
      control: "watch",
      seq,
      waitMs,
      ...mirror && { mirror },
      ...isForAnswers && { isForAnswers },
    };
    const batch = { to: id, from: NO_SENDER, messages: [message] };
    const timeoutMs = Math.min(leftMs, waitMs + ATTEMPT_MS);
    return this.#links.deliver(node, batch, timeoutMs, signal)
      .then(([outcome]) => outcome!);
  }

  /** The name of this node or a connected one, if the address leads there. */
  connected(address: Address): string | undefined {
    return address.includes("@")
      ? address
      : this.#links.nodeOf(processOf(address));
  }
}
