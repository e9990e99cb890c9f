/**
 * The overlay of the demo's nodes: multicast on the loopback interface. If the system doesn't allow that, it falls back to
 * unicast between loopback addresses. There, members see each other but don't receive each other's events, because a unicast
 * overlay treats every loopback address as a client on its own host.
 *
 * @module
 */
import * as v from "valibot";
import type { Overlay } from "../api/overlay.ts";
import { defineOverlay } from "../overlays/typed/overlay.ts";
import type { Node } from "../api/node.ts";
import { OverlayError } from "../api/overlays.ts";
import type { OverlaySettings } from "../protocol/overlay/settings.ts";

export const overlayName = "town";

/** Users can publish these types too, with any fields. */
const accepts = v.variant("type", [
  v.object({ type: v.literal("ring"), ring: v.number() }),
  v.object({ type: v.literal("answer"), ring: v.number() }),
  v.object({
    type: v.literal("reading"),
    from: v.string(),
    celsius: v.number(),
  }),
]);

export const town: Overlay<v.InferOutput<typeof accepts>> = defineOverlay(
  overlayName,
  { accepts },
);

/** Ports to try, starting with gossiperl's own. */
const portFirst = 6_666, attempts = 20;

/** From the local scope of RFC 2365. */
const group = "239.255.66.66";

/** Adds the overlay to all nodes; each node's name is also its member name. */
export async function joinOverlay(
  nodes: readonly Node[],
  key: string,
): Promise<void> {
  let refusal: unknown;
  for (const plan of plans(nodes.length)) {
    try {
      return await join(nodes, plan, key);
    } catch (error) {
      if (!(error instanceof OverlayError)) throw error;
      refusal = error;
      for (const node of nodes) await node.overlays.remove(overlayName);
    }
  }
  throw refusal;
}

/**
 * Adds the overlay to each node at its place.
 *
 * @throws {OverlayError} If a socket fails, even if a retry might succeed.
 */
async function join(
  nodes: readonly Node[],
  plan: readonly Place[],
  key: string,
): Promise<void> {
  for (const [index, node] of nodes.entries()) {
    let refusal: OverlayError | undefined;
    const unsubscribe = node.events.subscribe((event) => {
      if (event.type !== "overlay_socket_refused") return;
      refusal = new OverlayError(event.message, event.reason);
    });
    try {
      await node.overlays.add(overlayName, {
        ...plan[index]!,
        member_name: node.name.split("@")[0]!,
        symmetric_key: key,
      });
    } finally {
      unsubscribe();
    }
    if (refusal) throw refusal;
  }
}

type Place = Pick<OverlaySettings, "port" | "ip" | "racks" | "multicast">;

/** Yields the places to try, each time one for every node. */
function* plans(count: number): Generator<readonly Place[], void, void> {
  const indices = Array.from({ length: count }, (_, index) => index);
  for (let attempt = 0; attempt < attempts; attempt++) {
    // Each node needs its own port for clients, in addition to the group's port.
    const port = portFirst + attempt * (count + 1);
    yield indices.map((index) => ({
      port,
      multicast: {
        ip: group,
        ttl: 1,
        local_iface_address: "127.0.0.1",
        local_port: port + 1 + index,
      },
    }));
  }
  for (let attempt = 0; attempt < attempts; attempt++) {
    const port = portFirst + attempt;
    const addresses = indices.map((index) => `127.0.0.${index + 1}`);
    const racks = { default: addresses };
    yield addresses.map((ip) => ({ port, ip, racks }));
  }
}
