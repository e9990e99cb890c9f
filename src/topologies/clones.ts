/**
 * Tells this node's own heartbeats from those of another host with the same name, such as a clone of its image.
 *
 * @module
 */
import { isPermitted } from "../ports/permissions.ts";
import type { UdpNetwork } from "../ports/world.ts";

/** Anyone can send this node's name from any number of addresses. */
const addressesMax = 64;

export class Clones {
  readonly #udp: UdpNetwork;
  readonly #found: (address: string) => void;
  readonly #judged = new Set<string>();

  constructor(udp: UdpNetwork, found: (address: string) => void) {
    this.#udp = udp;
    this.#found = found;
  }

  /** Notes an address that needs no check, since this node's probe has come from it. */
  skip(address: string): void {
    if (this.#judged.size < addressesMax) this.#judged.add(address);
  }

  /** Checks a source of this node's name, once. It is another host if this one can't bind it. */
  check(address: string): void {
    if (this.#judged.has(address) || this.#judged.size >= addressesMax) return;
    this.skip(address);
    if (!isPermitted({ name: "net" })) return;
    const options = { shared: false, broadcast: false, receiveBytesMax: 64 };
    const socket = this.#udp.open(
      { ...options, address, port: 0 },
      {
        datagram() {},
        bound: () => socket.close(),
        failed: ({ code }) => {
          socket.close();
          if (code === "address_unavailable") this.#found(address);
        },
      },
    );
  }
}
