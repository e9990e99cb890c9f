/**
 * Finds the cookies, overlay keys and HTTP passwords that other hosts could guess. This is no part of the schemas,
 * because a simulation takes any secret.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import { familyOf, isLoopback } from "../../wire/addresses.ts";
import type { Secret } from "../../wire/secret.ts";
import { listenAddresses, loopbackOf } from "../distribution/listening.ts";
import type { ResolvedDistribution } from "../distribution/settings.ts";
import type { ResolvedOverlay } from "../overlay/settings.ts";
import { type Finding, SettingsError } from "./checks.ts";
import { guessableText, isGuessable } from "./guessable.ts";
import type { HttpSettings, ResolvedHttp } from "./http.ts";
import type { ResolvedSettings } from "./node.ts";

type Path = readonly string[];

/** Whether an overlay's settings keep it on this computer. It then ignores datagrams from all other addresses. */
export function isOnLoopback(settings: ResolvedOverlay): boolean {
  if (settings.multicast) {
    return isLoopbackAddress(settings.multicast.local_iface_address);
  }
  // `ip` has the address of `iface` only once a node has looked it up.
  const { ip = "", iface } = settings;
  return iface === undefined
    ? isLoopbackAddress(ip)
    : /^lo0?$/.test(iface) && (ip === "" || isLoopbackAddress(ip));
}

/** Whether other hosts can reach an HTTP server, directly or through a reverse proxy. */
function servesOtherHosts(
  { address = "127.0.0.1", trusted_proxies = [] }: HttpSettings,
): boolean {
  return !isLoopbackAddress(address) || trusted_proxies.length > 0;
}

/** The keys that are too short for an overlay. `under` is the path of its settings. */
export function shortKeys(
  settings: ResolvedOverlay,
  under: Path,
  clock?: Clock,
): readonly Finding[] {
  if (isOnLoopback(settings)) return [];
  const { symmetric_key, symmetric_keys, multicast, family } = settings;
  const toStayLocal = !multicast
    ? `set ip to ${
      family === "ipv6" ? "::1" : "127.0.0.1"
    }, without iface and seeds`
    : `set multicast.local_iface_address to 127.0.0.1${
      family === "ipv6" ? ", with an IPv4 group" : ""
    }`;
  const check = (key: Secret, ...path: Path): readonly Finding[] =>
    findingsFor(key, [...under, ...path], toStayLocal, clock);
  return [
    ...check(symmetric_key, "symmetric_key"),
    ...symmetric_keys.flatMap(({ key }, index) =>
      check(key, "symmetric_keys", String(index), "key")
    ),
  ];
}

/** The passwords that are too short for an HTTP server. */
export function shortPasswords(
  http: ResolvedHttp | undefined,
  clock?: Clock,
): readonly Finding[] {
  if (!http || !servesOtherHosts(http)) return [];
  const toStayLocal = http.trusted_proxies.length > 0
    ? "listen on 127.0.0.1, without trusted proxies"
    : "listen on 127.0.0.1";
  return (["superuser", "rest_user"] as const).flatMap((user) => {
    const password = http[user]?.password;
    const path = ["http", user, "password"];
    return password ? findingsFor(password, path, toStayLocal, clock) : [];
  });
}

/** The cookie of a node that hasn't started yet, if it is too short. Assumes that the host has a network. */
export function shortCookie(
  { name = "", topologies, distribution }: ResolvedSettings,
): readonly Finding[] {
  if (distribution?.tls !== true || !isGuessable(distribution.cookie)) {
    return [];
  }
  if (name.includes("@")) return exposedCookie(distribution, name, true);
  const [first] = Object.values(topologies);
  const isLocal = !first || isLoopbackAddress(first.multicast_if ?? "");
  return isLocal
    ? exposedCookie(distribution, "@127.0.0.1", false)
    : exposedCookie(distribution, "@0.0.0.0", false);
}

/** For a cookie that is too short: the refusal, if `node` listens beyond loopback. */
export function exposedCookie(
  settings: ResolvedDistribution,
  node: string,
  isHostGiven: boolean,
): readonly Finding[] {
  if (listenAddresses(node, settings).every(isLoopback)) return [];
  // Nodes dial the host in a name, so a loopback address alone doesn't suffice.
  const toRename = isHostGiven
    ? "end the node's name with @127.0.0.1"
    : "set the topology's multicast_if to 127.0.0.1 (--multicast-if 127.0.0.1)";
  const toStayLocal = [
    settings.address !== undefined && "set distribution.address to 127.0.0.1",
    !loopbackOf(node) && toRename,
  ].filter(Boolean).join(", and ");
  return findingsFor(settings.cookie, ["distribution", "cookie"], toStayLocal);
}

/** @throws {SettingsError} If there are findings. */
export function refuseAll(findings: readonly Finding[]): void {
  if (findings.length === 0) return;
  throw new SettingsError(findings.map(({ text }) => text));
}

function findingsFor(
  secret: Secret,
  path: Path,
  toStayLocal: string,
  clock?: Clock,
): readonly Finding[] {
  if (!isGuessable(secret, clock)) return [];
  const text = `${path.join(".")}: ${guessableText(secret, toStayLocal)}`;
  return [{ path, text }];
}

/** Unlike `isLoopback`, this refuses a subnet or a name that begins with `127.`, and accepts `::1%lo`. */
function isLoopbackAddress(text: string): boolean {
  const [address = ""] = text.split("%");
  return familyOf(address) !== undefined && isLoopback(address);
}
