/**
 * Events about the store of durable actors.
 *
 * @module
 */

/** What a node reports about its store. */
export type StoreNotification =
  /** The node is opening its store, and isn't ready until the store works. */
  | { readonly type: "store_opening" }
  /** The store works, for the first time or again. */
  | { readonly type: "store_ready" }
  /** The store fails. The node isn't ready, takes no new actors, and keeps trying. */
  | {
    readonly type: "store_failed";
    /** Why the store fails, including the database's own error message. */
    readonly reason: string;
  }
  /** The store works, but a setting is risky, or a background operation has failed. */
  | { readonly type: "store_warning"; readonly message: string }
  /**
   * The database has lost writes that it had acknowledged, as after a restore or the promotion of a standby that was behind.
   * This node has stopped its work, and continues from what is stored.
   */
  | { readonly type: "store_rewound" }
  /**
   * This node has lost its lease, which is its right to run durable actors, because it was blocked or cut off from its store
   * for too long. It has stopped the actors' running work, which will restart.
   */
  | { readonly type: "lease_lost"; readonly leaseMs: number }
  /**
   * This node has revoked another node's lease, which is that node's right to run durable actors. The work that was running
   * there will restart.
   */
  | { readonly type: "lease_revoked"; readonly node: string };

/** The text of `lease_lost`. */
export function lostLease({ leaseMs }: { readonly leaseMs: number }): string {
  return `this node was blocked or without its store for more than ${leaseMs} ms, so its work runs again. If the program must block for so long, raise durable.lease_ms`;
}

/** The text of `store_rewound`. */
export const rewoundStore =
  "the database has gone back in time, and its latest writes are lost. This node continues from what is stored, so work may run again. Compare your records with those of the services that your work calls";
