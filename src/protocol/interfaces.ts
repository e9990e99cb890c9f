/**
 * Which network interfaces `multicast_if` and `local_iface_address` mean.
 *
 * @module
 */
import type { MulticastOptions } from "../ports/world.ts";
import {
  familyOf,
  isLoopback,
  isUnspecified,
  networkBits,
} from "../wire/addresses.ts";

/** One address of a network interface. */
export interface NetworkInterface {
  readonly name: string;
  readonly address: string;
  /** Such as `10.0.0.7/24`. */
  readonly subnet: string;
}

/** Most addresses that a socket tries one by one, if it may not list the interfaces: a /22. */
const triedAddressesMax = 1_024;

/** Systems tell the kind of an interface only by its name. */
const containers = /^(docker|br-[\da-f]{12}|veth|virbr|podman|cni|vmnet|vbox)/i;
const tunnels = /^(u?tun|tap|wg|ppp|zt|tailscale)/i;

/** Whether a setting chooses IPv4 interfaces whatever their addresses are: `all`, a name or a subnet. */
export function isChoice(setting = ""): boolean {
  return setting.includes("/")
    ? !setting.includes(":") && networkBits(setting) !== undefined
    : /^\p{L}[^\p{C}]{0,63}$/u.test(setting) && !familyOf(setting);
}

/** The socket options for a setting. Loopback never changes, so a socket there has nothing to follow. */
export function interfaceOptions(
  follows = "0.0.0.0",
): Pick<MulticastOptions, "follows" | "interfaceAddress"> {
  if (isLoopback(follows) && familyOf(follows)) {
    return { interfaceAddress: follows };
  }
  const isOpen = isChoice(follows) ||
    isUnspecified(follows);
  return isOpen ? { follows } : { follows, interfaceAddress: follows };
}

/** One address of each interface that `all`, a name or a subnet means. LANs come first. */
export function chosenInterfaces(
  setting: string,
  known: readonly NetworkInterface[],
): readonly NetworkInterface[] {
  const matches = known.filter(({ name, address }) =>
    setting === "all"
      ? !isLoopback(address) && !/^lo\d*$/.test(name)
      : name === setting || isWithin(address, setting)
  );
  return matches
    .filter((it) => it === matches.find(({ name }) => name === it.name))
    .toSorted((a, b) => Number(isLan(b)) - Number(isLan(a)));
}

export function isForContainers({ name }: NetworkInterface): boolean {
  return containers.test(name);
}

/** Whether it is neither loopback, a tunnel nor a bridge for containers. */
export function isLan(it: NetworkInterface): boolean {
  return !isLoopback(it.address) && !tunnels.test(it.name) &&
    !isForContainers(it);
}

export function isWithin(address: string, subnet: string): boolean {
  const prefix = networkBits(subnet);
  return prefix !== undefined && !!networkBits(address)?.startsWith(prefix);
}

/** The addresses of an IPv4 subnet; none if they are too many to try, or the setting is something else. */
export function addressesIn(setting: string): readonly string[] {
  const bits = networkBits(setting);
  if (!bits?.startsWith("4")) return [];
  const prefix = bits.slice(1), length = 2 ** (32 - prefix.length);
  if (length > triedAddressesMax) return [];
  const first = parseInt(prefix, 2) * length;
  return Array.from(
    { length },
    (_, n) => [24, 16, 8, 0].map((bit) => (first + n) >>> bit & 255).join("."),
  );
}

/** What a user can choose from. `known` is undefined without the permission to list interfaces. */
export function interfacesText(
  known: readonly NetworkInterface[] | undefined,
): string {
  if (!known) {
    return "without --allow-sys=networkInterfaces, only an address or an IPv4 subnet up to /22 can choose an interface";
  }
  const texts = chosenInterfaces("all", known)
    .map(({ name, subnet }) => `${name} ${subnet}`);
  return `this host has ${texts.join(", ") || "no network"}`;
}
