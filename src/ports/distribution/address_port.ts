/**
 * The port that checks once whether this host has an address. It binds the address for a moment, since listing the
 * interfaces needs another permission.
 *
 * @module
 */
import { fromPort, type Logic } from "../../otp/mod.ts";
import type { TcpListener, World } from "../world.ts";
import { listenAt } from "../tcp/listen_at.ts";
import type { AddressEvent } from "./events.ts";

/** Returns the actor logic. If `host` is a name, any of its addresses counts. */
export function addressPort(
  { tcp, dns }: Pick<World, "tcp" | "dns">,
  host: string,
  isName: boolean,
): Logic<never, unknown> {
  return fromPort<never, unknown, AddressEvent>(({ up }) => {
    let listener: TcpListener | undefined;
    let lookup: Disposable | undefined;
    const undecided = (message: string): void =>
      up({ type: "address.undecided", message });
    const check = (addresses: readonly string[]): void => {
      if (addresses.length === 0) return undecided(`${host} has no address`);
      listener = listenAt(
        tcp,
        addresses,
        { port: 0 },
        {
          listening: () => up({ type: "address.checked", isHeld: true }),
          accepted: () => undefined,
          failed({ code, message }) {
            if (code !== "address_unavailable") return undecided(message);
            up({ type: "address.checked", isHeld: false });
          },
        },
      );
    };
    if (isName) {
      lookup = dns.lookup(host, (answer) => {
        if ("refused" in answer) undecided(answer.message);
        else check(answer.addresses);
      });
    } else check([host]);
    return {
      [Symbol.dispose]() {
        lookup?.[Symbol.dispose]();
        listener?.close();
      },
    };
  });
}
