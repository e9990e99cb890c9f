/**
 * Finds the client and scheme of a request that came through reverse proxies, from `Forwarded` (RFC 7239) or
 * `X-Forwarded-For` and `X-Forwarded-Proto`. Anyone can send these headers, so only those of trusted proxies count.
 *
 * @module
 */
import type { Endpoint } from "../../ports/world.ts";
import { familyOf, networkBits } from "../../wire/addresses.ts";

/** Most entries read, from the end of the list. The client controls the start. */
const hopsMax = 16;

/** One proxy's entry about the connection that it received. */
interface Hop {
  /** An address, with or without a port, or an obfuscated identifier. */
  readonly client: string | undefined;
  readonly proto: string | undefined;
}

/** The request and its sender, as the outermost trusted proxy received it. */
export function forwarded<Peer extends Endpoint>(
  request: Request,
  peer: Peer,
  trustedProxies: readonly string[],
): { readonly request: Request; readonly peer: Peer } {
  const networks = trustedProxies.map((block) => networkBits(block)!);
  const isTrusted = (address: string) => {
    const bits = networkBits(address) ?? "";
    return networks.some((network) => bits.startsWith(network));
  };
  if (networks.length === 0 || !isTrusted(peer.address)) {
    return { request, peer };
  }
  const [one, other] = [hopsOf(request.headers), xHopsOf(request.headers)]
    .filter((hops) => hops !== undefined)
    .map((hops) => clientOf(hops, peer.address, isTrusted));
  // Most proxies write one kind of header and pass the other one on unchanged. So if both exist, they must agree.
  const isForged = other !== undefined &&
    (other.address !== one!.address || other.proto !== one!.proto);
  if (one === undefined || isForged) return { request, peer };
  const { address, proto } = one;
  return { request: withScheme(request, proto), peer: { ...peer, address } };
}

/** The last address in the list that doesn't belong to a trusted proxy. */
function clientOf(
  hops: readonly Hop[],
  peer: string,
  isTrusted: (address: string) => boolean,
): { readonly address: string; readonly proto: string | undefined } {
  let address = peer;
  let proto: string | undefined;
  for (const hop of hops.slice(-hopsMax).toReversed()) {
    if (!isTrusted(address)) break;
    proto = hop.proto?.toLowerCase() ?? proto;
    const client = addressOf(hop.client);
    if (client === undefined) break;
    address = client;
  }
  return { address, proto };
}

/** Parses `for=192.0.2.60;proto=https, for="[2001:db8::1]:4711"`. Empty if malformed, because quotes could hide entries. */
function hopsOf(headers: Headers): readonly Hop[] | undefined {
  const header = headers.get("forwarded");
  if (header === null) return undefined;
  const pair =
    /\s*([\w-]+)=(?:([^\s",;\\]+)|"((?:[^"\\]|\\.)*)")\s*(?:([,;])|$)/y;
  const hops: Hop[] = [];
  let hop = new Map<string, string>();
  while (pair.lastIndex < header.length) {
    const found = pair.exec(header);
    if (!found) return [];
    const [, name = "", token, quoted = "", separator] = found;
    hop.set(name.toLowerCase(), token ?? quoted);
    // The last element may end with a semicolon.
    if (separator === ";" && pair.lastIndex < header.length) continue;
    hops.push({ client: hop.get("for"), proto: hop.get("proto") });
    hop = new Map();
  }
  return hops;
}

/** The same from the older headers, whose lists can differ in length. */
function xHopsOf(headers: Headers): readonly Hop[] | undefined {
  const [clients, protos] = ["x-forwarded-for", "x-forwarded-proto"]
    .map((name) => headers.get(name)?.split(",").map((text) => text.trim()));
  if (!clients && !protos) return undefined;
  const count = clients?.length ?? 1;
  return Array.from({ length: count }, (_, index) => ({
    client: clients?.[index],
    proto: protos?.at(index - count),
  }));
}

/** Removes the port and brackets. */
function addressOf(node = ""): string | undefined {
  const [, ipv6, ipv4] =
    /^(?:\[([^\]]+)\]|(\d+\.\d+\.\d+\.\d+))(?::\w+)?$/.exec(node) ?? [];
  const address = ipv6 ?? ipv4 ?? node;
  return familyOf(address) && address;
}

/** Sets the scheme that the client used. The checks of origins and the cookies depend on it. */
function withScheme(request: Request, proto: string | undefined): Request {
  if (proto !== "http" && proto !== "https") return request;
  const url = new URL(request.url);
  if (url.protocol === `${proto}:`) return request;
  url.protocol = proto;
  return new Request(url, request);
}
