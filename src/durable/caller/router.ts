/**
 * Finds the way to a durable actor: within this process, over a connection, or through the store.
 *
 * @module
 */
import { type Batch, type Outcome, partsOf } from "../format/message.ts";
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
  receive(batch: Batch): Promise<readonly Outcome[]>;
  watch(
    id: string,
    seq: number,
    waitMs: number,
    signal?: AbortSignal,
  ): Promise<Outcome>;
}

/** A wait for the snapshot after `seq`. */
export interface Watch {
  readonly seq: number;
  /** How long the caller waits, in ms. */
  readonly leftMs: number;
  /** How long another node may keep the request, in ms. It doesn't learn that the caller has left. */
  readonly remoteMs: number;
  readonly signal: AbortSignal | undefined;
}

export class Router {
  readonly #links: Links;
  readonly #local: () => Local | undefined;

  constructor(links: Links, local: () => Local | undefined) {
    this.#links = links;
    this.#local = local;
  }

  /** Where messages for an actor go first; undefined if nothing hosts its type. That process knows of a holder. */
  entryOf(id: string): Address | undefined {
    const [type] = partsOf(id);
    return ownerOf(id, this.#links.takersOf(type)) ??
      this.#local()?.lease.ownerOf(id, type) ??
      ownerOf(id, this.#links.hostsOf(type));
  }

  /** Rejects if the messages must be sent again. */
  deliver(to: Address, batch: Batch): Promise<readonly Outcome[]> {
    const node = this.connected(to);
    if (node === undefined) {
      return this.#local()!.relay.deliver(to, batch, ATTEMPT_MS_MAX);
    }
    if (node === this.#links.node) return this.#local()!.receive(batch);
    return this.#links.deliver(node, batch, ATTEMPT_MS);
  }

  /** Waits at the connected node that should run the actor, or else for a change in the store. */
  async watch(
    id: string,
    { seq, leftMs, remoteMs, signal }: Watch,
  ): Promise<Outcome> {
    const to = this.entryOf(id);
    if (to === undefined) return { type: "done" };
    const node = this.connected(to) ?? this.#links.node;
    if (node === this.#links.node) {
      return await this.#local()!.watch(id, seq, leftMs, signal);
    }
    const waitMs = Math.min(leftMs, remoteMs);
    const batch: Batch = {
      to: id,
      from: "",
      messages: [{ n: 0, control: "watch", seq, waitMs }],
    };
    const [outcome] = await this.#links.deliver(
      node,
      batch,
      Math.min(leftMs, waitMs + ATTEMPT_MS),
      signal,
    );
    return outcome!;
  }

  /** The name of this node or a connected one, if the address leads there. */
  connected(address: Address): string | undefined {
    return address.includes("@")
      ? address
      : this.#links.nodeOf(processOf(address));
  }
}
