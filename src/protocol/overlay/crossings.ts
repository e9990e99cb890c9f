/**
 * Counts envelopes that pass between the group, the clients of this host and this process.
 *
 * @module
 */
import type { DeliveryPlan } from "./delivery.ts";
import type { MemberKind } from "./member.ts";

/** Numbers of envelopes. Each counts once, regardless of its recipients and redeliveries. */
export interface CrossingCounts {
  readonly from_group: number;
  readonly to_group: number;
  readonly from_clients: number;
  readonly to_clients: number;
}

export class Crossings {
  readonly #counts = {
    from_group: 0,
    to_group: 0,
    from_clients: 0,
    to_clients: 0,
  };

  counts(): CrossingCounts {
    return { ...this.#counts };
  }

  note(from: MemberKind | "us", plan: DeliveryPlan): void {
    const { toClients, toNodes, streamed } = plan;
    if (from === "remote") this.#counts.from_group++;
    if (from === "local") this.#counts.from_clients++;
    if (toNodes.length || streamed?.nodes.length) this.#counts.to_group++;
    if (toClients.length || streamed?.clients.length) this.#counts.to_clients++;
  }
}
