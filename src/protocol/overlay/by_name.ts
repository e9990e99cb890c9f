/**
 * The short form of an overlay's settings: without a port and addresses, these follow from its name.
 *
 * @module
 */
import { hashOf } from "../log_mark.ts";

export const cipher = "aes-256-gcm";

/** With one of these, or with `multicast.ip`, a missing port is a mistake. */
export const addressing: readonly string[] = [
  "port",
  "ip",
  "iface",
  "ip_hint",
  "racks",
  "rack_name",
];

/** All releases must agree on this. The ports lie below those that systems and Kubernetes hand out. */
export function placeOf(name: string): { ip: string; port: number } {
  const hash = hashOf(name) >>> 0, rest = Math.floor(hash / 4_999);
  const ip = `239.255.${2 + (rest >> 8) % 250}.${rest & 255}`;
  return { ip, port: 20_000 + 2 * (hash % 4_999) };
}

/** Fills in the short form. Leaves other settings, and all checks, to the schema. */
export function withPlace(name: string, given: unknown): unknown {
  if (!isObject(given) || addressing.some((key) => key in given)) return given;
  const { multicast = {} } = given, { ip, port } = placeOf(name);
  if (!isObject(multicast) || "ip" in multicast) return given;
  const place = { port, multicast: { ...multicast, ip } };
  return { ...given, ...place, cipher: given["cipher"] ?? cipher };
}

/** The same for a client. */
export function withClientPlace(given: unknown): unknown {
  if (!isObject(given) || "port" in given || !given["overlay"]) return given;
  const port = placeOf(String(given["overlay"])).port + 1;
  return { ...given, port, cipher: given["cipher"] ?? cipher };
}

/** Recognises the short form after it was filled in, so that settings which are read and written back keep their meaning. */
export function isAtItsPlace(
  settings: { name: string; port: number; multicast?: { ip: string } },
): boolean {
  const { ip, port } = placeOf(settings.name);
  return settings.port === port && settings.multicast?.ip === ip;
}

/** Such a name of a node or client is unique, and changes with each start. */
export function isDefaultName(name: string): boolean {
  return /@[\da-f-]{36}$/.test(name);
}

function isObject(given: unknown): given is Record<string, unknown> {
  return typeof given === "object" && given !== null && !Array.isArray(given);
}
