/**
 * Events about the store of durable actors.
 *
 * @module
 */

/** What a node reports about its store. */
export type StoreNotification =
  /** The node has a store, and isn't ready until that works. */
  | { readonly type: "store_opening" }
  /** The store works, for the first time or again. */
  | { readonly type: "store_ready" }
  /** The store fails. The node isn't ready, takes no new actors, and keeps trying. */
  | {
    readonly type: "store_failed";
    /** With the database's own message. */
    readonly reason: string;
  }
  /** The store works, but a setting is risky, or something failed that no caller waits for. */
  | { readonly type: "store_warning"; readonly message: string }
  /** This node was blocked or without its store for too long. It has stopped its work, which runs again. */
  | { readonly type: "lease_lost"; readonly leaseMs: number }
  /** This node has revoked the lease of another one, whose work runs again. */
  | { readonly type: "lease_revoked"; readonly node: string };

/** The text of `lease_lost`. */
export function lostLease({ leaseMs }: { readonly leaseMs: number }): string {
  return `this node was blocked or without its store for more than ${leaseMs} ms, so its work runs again. If the program must block for so long, raise durable.lease_ms`;
}
