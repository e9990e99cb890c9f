/**
 * For each event of a node: its level in the log, the actor that it comes from, and its text for people.
 *
 * @module
 */
import { lostLease, rewoundStore } from "../api/durable_events.ts";
import type { NodeEvent } from "../api/events.ts";
import { type HttpListening, urlOf } from "../api/http.ts";
import type { Endpoint } from "../ports/world.ts";
import { causeOf, dropCauseOf, messageOf } from "../protocol/advice.ts";
import type { LogLevel } from "../protocol/settings/logging.ts";
import { endpointText } from "../wire/endpoint_text.ts";

export interface Look {
  readonly level: Exclude<LogLevel, "off">;
  /** Which actor of a topology, an overlay or the distribution the event comes from. */
  readonly actor?: string | undefined;
  readonly text: string;
}

export function lookOf(event: NodeEvent): Look {
  const look = (looks[event.type] as (event: NodeEvent) => Look)(event);
  const name: string | undefined = Object(event).topology ??
    Object(event).overlay;
  // The text of a failed attempt has the name already.
  if (name === undefined || "retryInMs" in event) return look;
  return { ...look, text: `${name}  ${look.text}` };
}

type Event<Type> = NodeEvent & { readonly type: Type };

function at(level: Look["level"]): (text: string, actor?: string) => Look {
  return (text, actor) => ({ level, actor, text });
}

const debug = at("debug"), info = at("info");
const warning = at("warning"), error = at("error");

/** Reasons that are normal. */
const expectedDrops: readonly string[] = [
  "no_subscriber",
  "stopped",
  "unsubscribed",
];

const looks: {
  readonly [Type in NodeEvent["type"]]: (event: Event<Type>) => Look;
} = {
  node_started: ({ node, topologies: all }) =>
    info(`${node} started${all.length > 0 ? ` (${all.join(", ")})` : ""}`),
  node_draining: (it) =>
    info(`waiting up to ${it.limitMs} ms for running work`),
  node_stopped: (it) => info(`${it.node} stopped`),
  problem_started: problem,
  problem_changed: problem,
  problem_ended: (it) => info(`${it.problem.subject}: the problem is over`),
  listener_failed({ reason, count }): Look {
    const errors = count === 1 ? "" : ` (${count} errors)`;
    return error(`an event listener failed: ${reason}${errors}`);
  },

  // Actors
  actor_crashed: ({ actor, reason, keepsRunning }) =>
    keepsRunning
      ? warning(`${actor} keeps running after an error: ${reason}`)
      : error(`${actor} crashed: ${reason}`),
  actor_restarted({ actor, restarts, siblings }): Look {
    const more = siblings ? `, and with it ${siblings.join(", ")}` : "";
    return warning(`${actor} restarted (recent restarts: ${restarts})${more}`);
  },
  actor_suspended({ actor, restartInMs, reason }): Look {
    const seconds = Math.round(restartInMs) / 1_000;
    return error(`${actor} suspended for ${seconds} s: ${reason}`);
  },
  // The reason starts with the name of the supervisor.
  supervisor_gave_up: (it) => error(it.reason),
  message_dropped({ event = "message", to, count, advice, reason }): Look {
    const times = count === 1 ? "" : ` ${count} times`;
    const why = advice ?? dropCauseOf(reason);
    return warning(`dropped ${event} for ${to}${times}: ${why}`);
  },
  state_lost: (it) =>
    warning(`${it.actor} on ${it.node} lost its state: ${it.message}`),
  state_warning: (it) => warning(`${it.actor}: ${it.message}`),
  serve_warning: (it) => warning(it.message),

  // The store
  store_opening: () => info("opening the store"),
  store_ready: () => info("the store works"),
  store_failed: (it) => error(`the store fails: ${it.reason}`),
  store_warning: (it) => warning(it.message),
  store_rewound: () => error(rewoundStore),
  lease_lost: (it) => error(lostLease(it)),
  lease_revoked: (it) =>
    warning(`revoked the lease of ${it.node}, so its work runs again`),

  // Topologies
  topology_started: () => info("topology started"),
  topology_stopped: () => info("topology stopped"),
  topology_reconfigured: () => info("topology reconfigured"),
  peer_alive: (it) => info(`${it.node} is reachable at ${it.address}`, "peers"),
  peer_silent: (it) => warning(`${it.node} is unreachable`, "peers"),
  peer_forgotten: (it) => info(`removed ${it.node}`, "peers"),
  heartbeat_sent: () => debug("sent heartbeat", "beacon"),
  heartbeat_received: (it) =>
    debug(`received heartbeat from ${it.node} (${it.address})`, "peers"),
  socket_bound: (it) => info(`listening on ${placeOf(it)}`, "socket"),
  socket_refused: (it) => warning(retrySentence(it), "socket"),
  announcement_refused: (it) =>
    warning(`cannot announce this node: ${it.advice}`, "beacon"),
  datagrams_refused: (it) =>
    warning(`refused ${it.count} datagrams: ${it.reason}`, "socket"),

  // Overlays
  overlay_started: () => info("overlay started"),
  overlay_stopped: () => info("overlay stopped"),
  overlay_reconfigured: () => info("overlay reconfigured"),
  overlay_warning: (it) => warning(`warning: ${it.setting}: ${it.message}`),
  overlay_socket_bound: (it) =>
    info(
      `${it.socket} socket listening on ${placeOf(it)}`,
      `${it.socket}/socket`,
    ),
  overlay_socket_refused: (it) =>
    warning(retrySentence(it), `${it.socket}/socket`),
  digest_forwarded: ({ digest, id, to }) =>
    debug(`${digest} ${id} to ${to.join(", ")}`, "subscriptions"),
  digest_dropped({ digest, id, to, reason }): Look {
    const level = expectedDrops.includes(reason) ? debug : warning;
    const names = to.length > 0 ? ` to ${to.join(", ")}` : "";
    return level(`dropped ${digest} ${id}${names}: ${reason}`, "subscriptions");
  },
  digests_refused: (it) =>
    warning(`refused ${it.count} digests: ${it.reason}`, "members"),
  digests_missed({ member, isLateMeeting }): Look {
    const when = isLateMeeting ? " from before the two had met" : "";
    return warning(`missed events of ${member}${when}`, "members");
  },
  sender_limited({ shed: { datagrams, copies }, sender }): Look {
    const text =
      `rate limit: dropped ${datagrams} datagrams and ${copies} copies from ${sender} in the last minute`;
    return warning(text, "members");
  },
  member_in: (it) => info(memberText(it), "members"),
  member_rejoin: (it) => info(memberText(it), "members"),
  member_drop: (it) => info(memberText(it), "members"),
  member_out: (it) => info(memberText(it), "members"),
  member_quarantine: (it) => warning(memberText(it), "members"),
  member_unreachable: (it) => warning(memberText(it), "members"),

  // The distribution
  node_up: (it) =>
    info(`${it.node} is up${it.hidden ? " (hidden)" : ""}`, "connections"),
  node_down: (it) => info(`${it.node} is down: ${it.reason}`, "connections"),
  connect_node_ok: ({ node, durationMs: ms }) =>
    info(`connected to ${node} in ${Math.round(ms)} ms`, "connections"),
  connect_node_error: (it) =>
    warning(`cannot connect to ${it.node}: ${it.advice}`, "connections"),
  connections_refused: ({ count, reason }) =>
    warning(`refused ${count} connections: ${causeOf(reason)}`, "connections"),
  distribution_warning: (it) =>
    warning(`warning: ${it.message}`, "connections"),
  distribution_listening: (it) =>
    info(`listening for nodes on ${placeOf(it)}`, "listener"),
  distribution_refused: (it) => warning(retrySentence(it), "listener"),
  epmd_registered: (it) => info(`registered port ${it.port} with EPMD`, "epmd"),
  epmd_serving: (it) =>
    info(`serving EPMD; this node's port is ${it.port}`, "epmd"),
  epmd_refused: (it) => warning(retrySentence(it), "epmd"),
  nodes_discovered: ({ source, nodes: all }) =>
    info(
      `${source} leads to ${all.join(", ") || "no other node"}`,
      "discovery",
    ),
  discovery_refused: (it) => warning(retrySentence(it), "discovery"),
  address_lost: (it) => warning(it.message, "address"),
  address_restored: (it) => info(it.message, "address"),
  name_ambiguous: ({ nodes, name }) =>
    info(`actors on ${nodes.join(" and ")} have the name ${name}`, "actors"),
  global_name_taken({ name, holder }): Look {
    const text = `cannot register the global name ${name}: ${holder} has it`;
    return warning(text, "actors");
  },

  // HTTP
  http_listening(it): Look {
    const certificate = it.fingerprint === undefined
      ? ""
      : ` (self-signed certificate, SHA-256 ${it.fingerprint})`;
    return info(
      `http  listening on ${urlOf(it)}${certificate}${tokenText(it)}`,
    );
  },
  http_refused: (it) => info(retrySentence(it)),
  http_failed: (it) => info(`http  ${it.route} failed: ${it.reason}`),
  logins_refused: ({ failures, address }) =>
    info(
      `http  ${failures} failed logins from ${address}: delaying further attempts`,
    ),
};

function problem(
  { problem: it }: Event<"problem_started" | "problem_changed">,
): Look {
  return info(`${it.severity}: ${it.subject}: ${it.text}`);
}

function placeOf({ address, port }: Endpoint): string {
  return endpointText(address, port);
}

function memberText(it: Event<`member_${string}`>): string {
  return `${it.type} ${it.member} (${placeOf(it)}${it.local ? ", local" : ""})`;
}

function tokenText({ tokenFile, tokenRefused }: HttpListening): string {
  if (tokenFile !== undefined) {
    return `; commands on this host use the token in ${tokenFile}`;
  }
  return tokenRefused === undefined
    ? ""
    : `; commands need --user or --token, since no token can be stored: ${tokenRefused}`;
}

/** An event about an attempt that failed and will be repeated. */
type Retry = Extract<NodeEvent, { readonly retryInMs: number }>;

/** What failed, for a {@linkcode Retry} and for the event that ends it. */
export function failureOf(event: NodeEvent): string | undefined {
  switch (event.type) {
    case "socket_bound":
    case "socket_refused":
      return `${event.topology}  socket failed`;
    case "overlay_socket_bound":
    case "overlay_socket_refused":
      return `${event.overlay}  ${event.socket} socket failed`;
    case "http_listening":
    case "http_refused":
      return "http  server failed";
    case "distribution_listening":
    case "distribution_refused":
      return "listener for nodes failed";
    case "epmd_registered":
    case "epmd_serving":
    case "epmd_refused":
      return "cannot register with EPMD";
    case "nodes_discovered":
    case "discovery_refused":
      return `${event.source}  discovery failed`;
    default:
      return undefined;
  }
}

/** `gossip  socket failed: Cannot bind 10.0.0.1:45892: this host doesn't have the address. … Retrying in 900 ms` */
function retrySentence(event: Retry): string {
  const message = "message" in event ? `${messageOf(event)}: ` : "";
  const { advice, retryInMs } = event;
  return `${
    failureOf(event)
  }: ${message}${advice}. Retrying in ${retryInMs} ms`;
}
