/**
 * Lists network interfaces, and looks up the address of one, or the interface of an address.
 *
 * @module
 */
import { networkInterfaces } from "node:os";
import { isPermitted } from "./permissions.ts";
import type { InterfaceAddress, World } from "./world.ts";

/** Each address of a family with its interface; undefined without the permission, for which it never prompts. */
export function listInterfaces(
  wanted: "IPv4" | "IPv6",
): readonly Record<"name" | "address" | "subnet", string>[] | undefined {
  if (!isPermitted({ name: "sys", kind: "networkInterfaces" })) return;
  try {
    return Object.entries(networkInterfaces()).flatMap(([name, all = []]) =>
      all.filter(({ family }) => family === wanted)
        .map(({ address, cidr }) => ({
          name,
          address,
          subnet: cidr ?? address,
        }))
    );
  } catch {
    return undefined; // Android and some sandboxes deny it
  }
}

/** The first address of the interface `name`, IPv4 before IPv6. Never prompts for a permission. */
export function interfaceAddress(name: string): InterfaceAddress {
  if (!isPermitted({ name: "sys", kind: "networkInterfaces" })) {
    return { refused: "permission_denied" };
  }
  const known = networkInterfaces();
  const addresses = Object.hasOwn(known, name) ? known[name] ?? [] : [];
  const first = addresses.find(({ family }) => family === "IPv4") ??
    addresses[0];
  if (!first) return { refused: "not_there" };
  // A link-local address needs its zone.
  const zone = /^fe80:/i.test(first.address) ? `%${name}` : "";
  return { address: first.address + zone };
}

/** The name of the interface with the IPv6 address `wanted`. Never prompts for a permission. */
export function interfaceName(
  wanted: string,
): ReturnType<Required<World>["interfaceName"]> {
  if (!isPermitted({ name: "sys", kind: "networkInterfaces" })) {
    return { refused: "permission_denied" };
  }
  // A URL has each address in one spelling.
  const spelt = (address: string): string =>
    new URL(`http://[${address.split("%")[0]}]`).host;
  const [name] =
    Object.entries(networkInterfaces()).find(([, own = []]) =>
      own.some(({ address, family }) =>
        family === "IPv6" && spelt(address) === spelt(wanted)
      )
    ) ?? [];
  return name === undefined ? { refused: "not_there" } : { name };
}
