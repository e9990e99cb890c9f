/**
 * Clients of `serve`, which runs on the calling node of a cluster.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { SeededRandom } from "rookery/sim";
import { addressOf, type Cluster, type Kind } from "./cluster.ts";

export interface PagesOptions {
  readonly kind: Kind;
  /** Default: 50. */
  readonly pages?: number;
  /** Default: true. */
  readonly batches?: boolean;
  /** Whether each page has a WebSocket. Its subscription opens that. */
  readonly socket?: boolean;
}

/** Returns each page's handle for the actor `hot`. */
export function pagesOf(
  { sim, front, frontWorld: { clock } }: Cluster,
  { kind, pages = 50, batches = true, socket = false }: PagesOptions,
  seed: number,
): any[] {
  const address = addressOf(kind, "hot");
  const served = {
    events: ["work", "cpu"],
    spawned: kind === "named",
    authorize: () => true,
    view: () => ({}),
  };
  const api: any = serve(front, { [address[0]!]: served } as any, {
    clock,
    batches,
    ...socket && { socket, publicSocket: true },
  } as any);
  const fetch = (url: string, init: any) => api(new Request(url, init));
  class WebSocket extends EventTarget {
    readonly #server = api.accept({
      send: (data: string) =>
        this.#arrive(new MessageEvent("message", { data })),
      close: () => this.#arrive(new Event("close")),
    }, new Request("http://localhost/api/socket"));
    send = (data: string) => this.#server.message(data);
    close = () => this.#server.close();
    #arrive(event: Event): void {
      sim.clock.setTimeout(() => this.dispatchEvent(event), 1);
    }
  }
  return Array.from({ length: pages }, (_, n) => {
    const client: any = connect("http://localhost/api", {
      clock: sim.clock,
      random: new SeededRandom(seed + n),
      fetch,
      ...socket && { WebSocket },
    } as any);
    const actor = client.actor(...address);
    if (socket) actor.subscribe({ error() {} });
    return actor;
  });
}
