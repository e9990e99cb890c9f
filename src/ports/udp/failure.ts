/**
 * Converts errors of the platform into the failures of `world.ts`.
 *
 * For a failed send, Deno reports `UNKNOWN` where Node reports ENETUNREACH, EHOSTUNREACH, ENODEV, EACCES or EPERM. For
 * each failed join, it reports `EINVAL`. The table has the most likely meaning.
 *
 * @module
 */

import { platform } from "node:os";
import { endpointText } from "../../wire/endpoint_text.ts";
import { isPermitted } from "../permissions.ts";
import type { Endpoint, NetworkFailure, NetworkFailureCode } from "../world.ts";

type Attempt = NetworkFailure["during"];

const CODES: { readonly [code: string]: NetworkFailureCode } = {
  EADDRINUSE: "address_in_use",
  EADDRNOTAVAIL: "address_unavailable",
  ENOTFOUND: "address_unavailable",
  ENETUNREACH: "no_route",
  EHOSTUNREACH: "no_route",
  ENODEV: "interface_gone",
  EACCES: "permission_denied",
  EPERM: "permission_denied",
  NotCapable: "permission_denied",
  EMSGSIZE: "too_large",
};

const CODES_WHILE: {
  readonly [during in Attempt]?: {
    readonly [code: string]: NetworkFailureCode;
  };
} = {
  join: { EINVAL: "interface_gone", EADDRNOTAVAIL: "interface_gone" },
  send: {
    UNKNOWN: "no_route",
    EINVAL: "no_route",
    EADDRNOTAVAIL: "no_route",
    ENOTFOUND: "no_route",
    ERR_SOCKET_BAD_PORT: "no_route",
  },
};

const ADVICE: { readonly [code in NetworkFailureCode]?: string } = {
  address_in_use: "is another program using it?",
  address_unavailable: "does this host have that address?",
  no_route: "check the routes and the firewall of this host",
  interface_gone:
    "is the interface there, and is the group a multicast address?",
  permission_denied: "Deno" in globalThis
    ? "do --allow-net and the firewall permit it?"
    : "does the firewall permit it?",
};

export const DENIED_SEND_ADVICE =
  "Deno's permissions don't cover the destination. Add its address or its subnet to --allow-net";

/** Replaces the usual advice for a denied send, which names a flag of Deno. Only Node and Bun report one. */
const firewallAdvice = "the system denies it. Check this host's firewall";

/** macOS reports a denied permission as a host without a route. */
const LOCAL_NETWORK_ADVICE =
  "macOS denies access to the local network, or no route leads there. Allow this program or its terminal in System Settings > Privacy & Security > Local Network, and restart it";

/**
 * Whether an error only says that one datagram was lost, which UDP allows. Windows reports a closed port or an
 * expired TTL at the sender's next receive. Deno calls all of them `UNKNOWN`, and reads on.
 */
export function isAboutOneDatagram(error: unknown): boolean {
  const { code = "" } = error as { code?: string };
  return /^(UNKNOWN|EMSGSIZE|ECONNREFUSED|E(CONN|NET)RESET|E(HOST|NET)UNREACH)$/
    .test(code);
}

/**
 * Converts the error of a send. Deno reports a denied send as `UNKNOWN` too, so this asks for the permission. The code stays
 * `no_route`: `permission_denied` could end the start of a node that works without this destination.
 */
export function sendFailure(to: Endpoint, error: unknown): NetworkFailure {
  const host = endpointText(to.address, to.port);
  const failure = { ...networkFailure("send", `to ${host}`, error), to };
  if (isPermitted({ name: "net", host })) return failure;
  const message = `Cannot send to ${host}: --allow-net doesn't cover it`;
  return { ...failure, message, advice: DENIED_SEND_ADVICE };
}

/**
 * Converts `error`, which `during` on `what` caused. `routed` says that a join names no interface: the system then
 * picks the one on its route to the group, and reports the same error if there is no route.
 */
export function networkFailure(
  during: Attempt,
  what: string,
  error: unknown,
  { routed = false, system = platform() }: {
    readonly routed?: boolean;
    readonly system?: string;
  } = {},
): NetworkFailure {
  const { code: platformCode, name, message } = error as {
    code?: string;
    name?: string;
    message?: string;
  };
  const key = platformCode ?? name ?? "";
  // Windows has no privileged ports. It denies those that another program or Hyper-V holds.
  const isTaken = system === "win32" && during === "bind" && key === "EACCES";
  const meant = isTaken
    ? "address_in_use"
    : CODES_WHILE[during]?.[key] ?? CODES[key] ?? "unknown";
  const code = routed && meant === "interface_gone" ? "no_route" : meant;
  const advice = ADVICE[code];
  const reason = advice === undefined ? `${message}` : `${message} (${advice})`;
  const mayBeDenied = system === "darwin" && during === "send" &&
    (key === "EHOSTUNREACH" || key === "UNKNOWN");
  const isBlocked = during === "send" && code === "permission_denied";
  return {
    during,
    code,
    message: `Cannot ${during} ${what}: ${reason}`,
    ...(isBlocked && { advice: firewallAdvice }),
    ...(mayBeDenied && { advice: LOCAL_NETWORK_ADVICE }),
  };
}
