/**
 * Reports if other hosts can reach this node too easily, or not at all.
 *
 * @module
 */
import type { DistributionNotification } from "../../api/distribution.ts";
import { hostOf } from "../../protocol/distribution/allow.ts";
import type { Us } from "../../protocol/distribution/handshake.ts";
import { cookieCharsMin } from "../../protocol/distribution/listening.ts";
import { isLoopback } from "../../protocol/overlay/addresses.ts";
import { warning } from "./distribution_events.ts";

export class Reachability {
  readonly #publish: (notification: DistributionNotification) => void;
  #address: "unchecked" | "foreign" | "held" | "lost" = "unchecked";
  #isOpen = false;
  #isExposed = false;

  constructor(publish: (notification: DistributionNotification) => void) {
    this.#publish = publish;
  }

  listening(address: string, us: Us): void {
    this.#isOpen = !isLoopback(address);
    this.checkCookie(us);
  }

  checkCookie({ cookie }: Us): void {
    const wasExposed = this.#isExposed;
    this.#isExposed = this.#isOpen && cookie.reveal().length < cookieCharsMin;
    if (!this.#isExposed || wasExposed) return;
    this.#publish(
      warning(
        "short_cookie",
        `other hosts can connect to this node, and its cookie has fewer than ${cookieCharsMin} characters. Anyone who guesses it can call every actor. Use a random one (openssl rand -hex 32)`,
      ),
    );
  }

  /** An address that the host never had isn't lost: behind NAT, nodes are called after the outer address. */
  addressChecked(isHeld: boolean, { node }: Us): void {
    const before = this.#address;
    const host = hostOf(node);
    if (isHeld) {
      this.#address = "held";
      if (before !== "lost") return;
      const message = `this host has the address ${host} again`;
      this.#publish({ type: "address_restored", message });
    } else if (before === "held") {
      this.#address = "lost";
      const message =
        `this host no longer has the address ${host}, so other nodes can't connect to ${node}. Restore the address, or restart the node with the new one`;
      this.#publish({ type: "address_lost", message });
    } else if (before === "unchecked") {
      this.#address = "foreign";
      this.#publish(
        warning(
          "foreign_address",
          `this host doesn't have the address ${host}. Unless it is forwarded here, other nodes can't connect to ${node}. Check the name`,
        ),
      );
    }
  }
}
