/**
 * Stands in for the `Coordination` that a store lacks. The holder of running work is then the node that wrote the actor, as
 * long as this one is connected to it. There are no inboxes and no rows for receipts: both stay in the states.
 *
 * @module
 */
import type {
  Coordination,
  DuePage,
  FreeActor,
  Head,
  Polled,
  StoredLease,
} from "../../../ports/coordination.ts";
import type { Due, DurableStore, StoredActor } from "../../../ports/store.ts";
import { DUE_NOW } from "../../format/codes.ts";

/** A due actor; `isOwn` if other nodes leave it to this one. */
export interface Found extends FreeActor {
  readonly isOwn?: boolean;
}

export interface Connections {
  readonly node: string;
  /** Connected nodes that host a type, this one included. */
  hostsOf(type: string): readonly string[];
}

export class ByConnections implements Coordination {
  readonly #store: DurableStore;
  readonly #connections: Connections;
  #lease = "";

  constructor(store: DurableStore, connections: Connections) {
    this.#store = store;
    this.#connections = connections;
  }

  /** The holder is the name of another node, or the lease of this one. */
  headOf(id: string, stored: StoredActor): Head {
    const holder = stored.dueAtMs === DUE_NOW
      ? this.#workerOf({ id, ...stored }) ?? this.#lease
      : null;
    return { seq: stored.seq, stamp: "", holder, isLost: false };
  }

  takeLease(id: string): Promise<void> {
    this.#lease = id;
    return Promise.resolve();
  }

  renewLease(id: string, about: string): Promise<readonly StoredLease[]> {
    return Promise.resolve([{ id, about, renewals: 0 }]);
  }

  endLease(): Promise<boolean> {
    return Promise.resolve(true);
  }

  async findFree(
    { types, untilMs, limit, after }: DuePage,
  ): Promise<readonly Found[]> {
    const found: Found[] = [];
    let page: readonly Due[] = [];
    do {
      page = await this.#store.due(untilMs, limit, page.at(-1) ?? after);
      for (const due of page) {
        const { id, dueAtMs, writer } = due;
        if (
          !types.includes(typeOf(id)) ||
          dueAtMs === DUE_NOW && this.#workerOf(due)
        ) continue;
        found.push({
          id,
          dueAtMs,
          isOwn: dueAtMs === DUE_NOW && writer === this.#connections.node,
        });
      }
    } while (page.length === limit && found.length < limit);
    return found.slice(0, limit);
  }

  readHeads(ids: readonly string[]): Promise<readonly (Head | undefined)[]> {
    return Promise.all(ids.map(async (id) => {
      const stored = await this.#store.load(id);
      return stored && this.headOf(id, stored);
    }));
  }

  readReceipts(keys: readonly unknown[]): Promise<readonly undefined[]> {
    return Promise.resolve(keys.map(() => undefined));
  }

  readInboxes(ids: readonly string[]): Promise<readonly never[][]> {
    return Promise.resolve(ids.map(() => []));
  }

  postponeInboxes(): Promise<void> {
    return Promise.resolve();
  }

  relayLetters(): Promise<void> {
    return Promise.reject(
      new Error("The node that runs the actor is not connected"),
    );
  }

  pollNews(): Promise<Polled> {
    return Promise.resolve({
      relayed: [],
      inboxes: [],
      changed: [],
      cursor: null,
    });
  }

  removeExpired(): Promise<void> {
    return Promise.resolve();
  }

  #workerOf({ id, writer }: Pick<Due, "id" | "writer">): string | undefined {
    const isOther = writer !== this.#connections.node &&
      this.#connections.hostsOf(typeOf(id)).includes(writer);
    return isOther ? writer : undefined;
  }
}

function typeOf(id: string): string {
  return id.slice(0, id.indexOf("/"));
}
