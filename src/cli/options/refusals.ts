/**
 * A node's refusals name settings. These functions add the options that users of the command have written instead.
 *
 * @module
 */
import type { NodeEvent } from "../../api/events.ts";

/** The option behind each setting. */
const options: ReadonlyMap<string, string> = new Map(Object.entries({
  "name": "--name",
  "topologies.gossip.port": "--port",
  "topologies.gossip.if_addr": "--if-addr",
  "topologies.gossip.multicast_addr": "--multicast-addr",
  "topologies.gossip.multicast_if": "--multicast-if",
  "topologies.gossip.multicast_ttl": "--multicast-ttl",
  "topologies.gossip.secret": "--secret",
  "distribution.cookie": "--cookie",
  "distribution.port": "--dist-port",
  "distribution.address": "--dist-address",
  "distribution.epmd_port": "--epmd-port",
  "distribution.net_ticktime": "--net-ticktime",
  "distribution.connect": "--connect",
  "http.address": "--http",
  "http.port": "--http",
  "http.tls": "--tls-cert and --tls-key",
  "http.superuser": "--superuser",
  "http.rest_user": "--rest-user",
  "http.hosts": "--http-host",
  "http.trusted_proxies": "--trusted-proxy",
}));

/** Completes a line of a `SettingsError`, such as `topologies.gossip.port: given 0; allowed: …`. */
export function problemWithOption(line: string): string {
  if (line.startsWith("http.tls: given false;")) {
    return "Other hosts can reach the address in --http, so passwords need TLS. Add --tls, or --tls-cert and --tls-key; --insecure-http allows plain HTTP";
  }
  const [, option] =
    [...options].find(([setting]) =>
      line.startsWith(`${setting}:`) || line.startsWith(`${setting}.`)
    ) ?? [];
  return option === undefined
    ? line
    : `${
      line.replace(/broadcast_only is set$/, "--broadcast-only is given")
    }. Change ${option}`;
}

/** Adds the option to advice that ends with a setting, such as `Choose another with topologies.gossip.port`. */
export function reasonWithOption(reason: string): string {
  const option = options.get(reason.slice(reason.lastIndexOf(" ") + 1));
  return option === undefined ? reason : `${reason} (${option})`;
}

/** Lets the advice for a topology's socket name the option that chooses the interface. */
export function eventWithOption(event: NodeEvent): NodeEvent {
  return event.type === "socket_refused"
    ? {
      ...event,
      advice: event.advice.replaceAll("multicast_if", "--multicast-if"),
    }
    : event;
}
