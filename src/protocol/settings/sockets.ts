/**
 * Finds UDP sockets of a configuration that conflict.
 *
 * Multicast sockets share their port with any number of others. The sockets of unicast overlays and bridges don't.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import type { Finding } from "./checks.ts";
import { familyOf, isUnspecified } from "../../wire/addresses.ts";
import type { ResolvedSettings } from "./node.ts";

/** The address of a socket and the setting with its port. The address is empty if only the interface is known. */
export interface ConfiguredSocket extends Endpoint {
  /** The setting with the port. */
  readonly path: readonly string[];
  /** Whether other shared sockets may use the same address and port. */
  readonly shared: boolean;
}

type Sockets = Pick<ResolvedSettings, "topologies" | "overlays">;
type CheckedOverlay = ResolvedSettings["overlays"][string];

/** All sockets of a configuration, topologies first. */
function socketsOf(
  { topologies, overlays }: Sockets,
): readonly ConfiguredSocket[] {
  return [
    ...Object.entries(topologies).map(([name, { if_addr, port }]) => ({
      path: ["topologies", name, "port"],
      address: if_addr,
      port,
      shared: true,
    })),
    ...Object.entries(overlays).flatMap(([name, overlay]) =>
      overlaySockets(name, overlay)
    ),
  ];
}

export function overlaySockets(
  name: string,
  overlay: CheckedOverlay,
): readonly ConfiguredSocket[] {
  const path = ["overlays", name, "port"];
  const { port, multicast } = overlay;
  if (!multicast) {
    const address = String(overlay.ip ?? "");
    return [{ path, address, port, shared: false }];
  }
  const isIpv6 = multicast.ip.includes(":");
  return [
    { path, address: isIpv6 ? "::" : "0.0.0.0", port, shared: true },
    {
      path: ["overlays", name, "multicast", "local_port"],
      address: isIpv6 ? "::1" : "127.0.0.1",
      port: multicast.local_port,
      shared: false,
    },
  ];
}

/** Sockets by port, which keeps the number of comparisons low. */
export class SocketIndex<Owner> {
  readonly #shared = new Map<number, [ConfiguredSocket, Owner][]>();
  readonly #exclusive = new Map<number, [ConfiguredSocket, Owner][]>();

  add(socket: ConfiguredSocket, owner: Owner): void {
    const sockets = socket.shared ? this.#shared : this.#exclusive;
    const same = sockets.get(socket.port);
    if (same) same.push([socket, owner]);
    else sockets.set(socket.port, [[socket, owner]]);
  }

  /** Owners of sockets that conflict with this one. */
  *clashing(socket: ConfiguredSocket): Generator<Owner, void, void> {
    const { port, shared } = socket;
    const rivals = [
      shared ? undefined : this.#shared.get(port),
      this.#exclusive.get(port),
    ];
    for (const [other, owner] of rivals.flatMap((all) => all ?? [])) {
      if (isClash(other, socket)) yield owner;
    }
  }
}

/** Whether two sockets with the same port conflict. */
function isClash(one: ConfiguredSocket, other: ConfiguredSocket): boolean {
  const family = familyOf(one.address);
  // The address of an interface isn't known here.
  if (family === undefined || family !== familyOf(other.address)) return false;
  return one.address === other.address || isUnspecified(one.address) ||
    isUnspecified(other.address);
}

/** Reports each socket that conflicts with an earlier one. */
export function clashesOf(configuration: Sockets): readonly Finding[] {
  const earlier = new SocketIndex<string>();
  return socketsOf(configuration).flatMap((socket) => {
    const { path, port } = socket;
    const name = path.join(".");
    const { value: other } = earlier.clashing(socket).next();
    earlier.add(socket, name);
    if (other === undefined) return [];
    const text = `${name}: given ${port}; allowed: a port other than ${other}`;
    return [{ path, text }];
  });
}
