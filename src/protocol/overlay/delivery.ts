/**
 * Who receives a user's event.
 *
 *     from                      local clients   this process   other nodes
 *     a client                  all others      yes            multicast: the group, once; unicast: each node
 *     this process              all             yes            the same
 *     the group                 all             yes            none: the group has delivered it
 *     a unicast node            all             yes            all others; gossiperl's daemons only if they lack it
 *
 * @module
 */

/** Where an event comes from. */
export interface Source {
  /** This process, a client on this host, or another node. */
  readonly kind: "us" | "local" | "remote";
  /** The member, which doesn't get the event back. */
  readonly name?: string | undefined;
  /** Identifies who uses the room for pending envelopes, which senders share. */
  readonly sender: string;
  /** Whether the event came in a stream, and can't be refused any more. */
  readonly isStreamed?: boolean;
}

/** What to do with an envelope. */
export interface DeliveryPlan {
  /** Clients that receive it, repeatedly until they acknowledge it. */
  readonly toClients: readonly string[];
  /** Whether subscribers in this process receive it. */
  readonly isForUs: boolean;
  /**
   * Nodes that receive it. A multicast overlay sends one packet to the group, repeatedly until all of them acknowledge
   * it.
   */
  readonly toNodes: readonly string[];
  /** The encoded envelope, if it has recipients. */
  readonly bytes?: Uint8Array | undefined;
  /** Further members, which receive the event in streams. */
  readonly streamed?:
    | Readonly<Record<"clients" | "nodes", readonly string[]>>
    | undefined;
  /** Whether a lack of recipients needs no report now: the event is kept for them, or its loss has been reported. */
  readonly isAccounted?: boolean | undefined;
}

/** Plans without envelopes. */
export const forUs: DeliveryPlan = {
  toClients: [],
  toNodes: [],
  isForUs: true,
};
export const forNobody: DeliveryPlan = { ...forUs, isForUs: false };

/** The names of all other members that receive the event. */
export function recipientsOf(plan: DeliveryPlan): readonly string[] {
  const { clients = [], nodes = [] } = plan.streamed ?? {};
  return plan.toClients.concat(clients, plan.toNodes, nodes);
}

export function reachesAnyone(plan: DeliveryPlan): boolean {
  return plan.isForUs || recipientsOf(plan).length > 0;
}
