/**
 * Decides for each event of a node whether it shows a problem, ends one, or neither.
 *
 * @module
 */
import { adviceFor, dropCauseOf, messageOf } from "../protocol/advice.ts";
import { AgeMap } from "../protocol/general/age_map.ts";
import type { World } from "../ports/world.ts";
import { lostLease, rewoundStore } from "../api/durable_events.ts";
import type { NodeEvent } from "../api/events.ts";
import { noteCrashes } from "./crashes.ts";
import { failures, placeOf, unusableStates } from "../api/failures.ts";
import type { ClientNotification } from "../api/overlay_client.ts";
import { type Finding, type Kind, Problems } from "./table.ts";

export { linesPerMinuteMax } from "./table.ts";

/** Members of overlays that are remembered as absent. */
const absentMax = 4_096;

/** For how long a rewound database is a problem, in ms. */
const rewoundMs = 3_600_000;

/** Returns a listener that writes warnings, where there is no node. */
export function warnings(
  { warn }: Pick<World, "warn">,
): (event: NodeEvent) => void {
  let nowMs = 0;
  const note = noteProblems(
    new Problems(() => nowMs, warn && ((line) => warn(line))),
  );
  return (event) => {
    nowMs = event.atMs;
    note(event);
  };
}

/** Returns a listener that writes the warnings of an overlay's client. */
export function clientWarnings(
  world: Pick<World, "warn" | "clock">,
  overlay: string,
): (event: ClientNotification) => void {
  const warn = warnings(world);
  return (event) => {
    if (!event.type.startsWith("digest")) return;
    warn({ ...event, overlay, atMs: world.clock.wallMs() } as NodeEvent);
  };
}

/** Refusals that another key or cipher causes. */
const keyReasons = ["forged", "unknown_key", "not_authenticated"];

/** What losses and refusals in an overlay mean. Other reasons are normal, or caused by strangers. */
const overlayProblems: Readonly<Record<string, string>> = {
  expired:
    "lost events: a member did not acknowledge them in time. Check that it runs, or increase redelivery_age_max",
  too_many_attempts:
    "lost events: a member did not acknowledge them within redelivery_retry_max attempts. Check that it runs",
  queue_full:
    "lost events: a member is absent, or takes them more slowly than they are published. Check it, or publish more slowly",
  slow_subscriber:
    "lost events: a loop of this program reads them too slowly. Move slow work out of the loop",
  stopped:
    "lost events: it stopped before all members had acknowledged them. Await flush() before stopping",
  too_large:
    "lost events: a member that isn't Rookery 0.6 or later takes only about 12,000 bytes. Upgrade it, or publish smaller events",
  wrong_key:
    "cannot decrypt datagrams: give all members the same symmetric_key and cipher. If they belong to someone else, rename your overlay",
  wrong_secret:
    "refused a member: give all nodes the same secret, and each client a name of its own",
  subscriptions_full:
    "refused subscriptions: use fewer types, or increase subscriptions_max",
};

/** Returns a listener that keeps `problems` up to date. */
export function noteProblems(problems: Problems): (event: NodeEvent) => void {
  const raise = (
    kind: Kind,
    subject: string,
    text: string,
    more?: Partial<Finding>,
  ) => problems.raise({ kind, subject, text, ...more });
  const hold = (
    subject: string,
    text: string,
    kind: Kind = "network_refused",
  ) => raise(kind, subject, text, { holdsMs: Infinity });
  const end = (
    subject: string,
    kind: Kind = "network_refused",
    text = "works again",
  ) => problems.end(kind, (other) => other === subject, text);
  const endParts = (whole: string) =>
    problems.end("network_refused", (it) => `${it},`.startsWith(`${whole},`));
  /** A refusal is repeated with each attempt, so it fades if its socket is no longer wanted. */
  const refused = (subject: string, event: Refusal & { retryInMs: number }) =>
    raise("network_refused", subject, refusal(event), {
      holdsMs: event.retryInMs,
    });
  const advise = (subject: string, text: string, lane: string) =>
    raise("advice", subject, text, { id: subject + text, lane });
  /** What a switched-off device misses is no reason to wake anybody. */
  const absent = new AgeMap<true>(absentMax);
  const inOverlay = (
    kind: Kind,
    overlay: string,
    reason: string,
    to: readonly string[] = [],
  ): void => {
    const text = overlayProblems[reason];
    if (!text) return;
    const members = to.filter((name) => !absent.get(`${overlay}/${name}`));
    const subject = `overlay ${overlay}, ${reason}`;
    raise(kind, subject, text, { lane: "overlay", members });
  };
  const noteCrash = noteCrashes(problems);
  let isRegistered = false;
  return (event) => {
    switch (event.type) {
      case "socket_refused":
        return refused(`topology ${event.topology}`, event);
      case "socket_bound":
        return end(`topology ${event.topology}`);
      case "topology_stopped":
        return endParts(`topology ${event.topology}`);
      case "announcement_refused":
        return advise(
          `topology ${event.topology}, announcements`,
          `other nodes can't discover this one: ${event.advice}`,
          event.type,
        );
      case "overlay_socket_refused":
        return refused(`overlay ${event.overlay}, ${event.socket}`, event);
      case "overlay_socket_bound":
        return end(`overlay ${event.overlay}, ${event.socket}`);
      case "overlay_stopped":
        return endParts(`overlay ${event.overlay}`);
      case "overlay_warning":
        return advise(
          `overlay ${event.overlay}, ${event.setting}`,
          event.message,
          event.type,
        );
      case "digest_dropped":
        return inOverlay("events_lost", event.overlay, event.reason, event.to);
      case "digests_refused": {
        const { overlay, reason } = event;
        // The sender repeats an event for which there was no room.
        if (reason === "queue_full") return;
        const isKey = keyReasons.includes(reason);
        return inOverlay("peer_refused", overlay, isKey ? "wrong_key" : reason);
      }
      case "digests_missed":
        return raise(
          "events_lost",
          `overlay ${event.overlay}`,
          "missed events: their publisher dropped them while this member was unreachable or too slow, or had stopped",
          { members: [event.member] },
        );
      case "member_unreachable":
      case "member_drop":
      case "member_out":
        return absent.set(`${event.overlay}/${event.member}`, true);
      case "member_in":
      case "member_rejoin":
        return void absent.delete(`${event.overlay}/${event.member}`);
      case "distribution_refused":
        return refused("distribution", event);
      case "distribution_listening":
        return end("distribution");
      case "distribution_warning":
        return advise(
          event.reason.replaceAll("_", " "),
          event.message,
          event.reason,
        );
      case "address_lost":
        return hold("address", event.message);
      case "address_restored":
        return end("address", "network_refused", event.message);
      case "epmd_refused":
        // The node that serves EPMD may stop at any time. That is a problem only if no other takes over.
        if (isRegistered) return void (isRegistered = false);
        return hold("EPMD", `other nodes can't find this one: ${event.advice}`);
      case "epmd_registered":
      case "epmd_serving":
        isRegistered = event.type === "epmd_registered";
        return end("EPMD");
      case "discovery_refused":
        return hold(`discovery in ${event.source}`, refusal(event), event.type);
      case "nodes_discovered":
        return end(`discovery in ${event.source}`, "discovery_refused");
      case "store_failed":
        return hold(
          "store",
          `check the database: ${event.reason}`,
          event.type,
        );
      case "store_ready":
        return end("store", "store_failed");
      case "store_warning": {
        const { type = "", fate } = failures.get(event) ?? {};
        if (fate === "store") problems.raise(unusableStates(type));
        return advise("durable actors", event.message, event.type);
      }
      case "serve_warning":
        return advise("serve", event.message, event.type);
      case "state_warning":
        return advise(event.actor, event.message, event.type);
      case "global_name_taken":
        return advise(
          `global name ${event.name}`,
          `${event.holder} has it`,
          event.type,
        );
      case "store_rewound":
        return raise(event.type, "database", rewoundStore, {
          holdsMs: rewoundMs,
        });
      case "lease_lost":
        return raise("node_blocked", "lease", lostLease(event));
      case "connect_node_error":
        return problems.raise(unreachable(event));
      case "node_up":
        return end(`node ${event.node}`, "node_unreachable", "connected");
      case "connections_refused": {
        const { reason: id, count } = event;
        if (!isMistake(id)) return;
        return raise("peer_refused", "refused a connection", adviceFor(id), {
          id,
          count,
        });
      }
      case "http_refused":
        return refused("HTTP server", event);
      case "http_listening":
        return end("HTTP server");
      case "http_failed":
        return raise(
          "code_failed",
          `HTTP server, ${event.route}`,
          `failed: ${event.reason}`,
        );
      case "actor_crashed":
      case "actor_restarted":
      case "actor_suspended":
        return noteCrash(event);
      case "supervisor_gave_up":
        return raise("actor_down", event.actor, event.reason);
      case "state_lost":
        return raise(
          event.type,
          `${event.actor} on ${event.node}`,
          `lost its state: ${event.message}`,
          { lane: event.reason },
        );
      case "message_dropped":
        // Normal in Erlang: processes often send to one that has just exited.
        if (event.reason === "not_running") return;
        return raise(
          event.type,
          `${event.event ?? "message"} for ${event.to}`,
          `dropped: ${dropCauseOf(event.reason)}`,
          { count: event.count },
        );
      case "listener_failed": {
        const { source = "an event listener", reason, count, stack } = event;
        const place = stack
          ? { stack, lane: stack[0] ?? "" }
          : placeOf(failures.get(event));
        return raise("code_failed", source, `failed: ${reason}`, {
          id: reason,
          count,
          ...place,
        });
      }
      default:
        event.type satisfies Harmless;
    }
  };
}

/** A new event doesn't compile until it has a case above, or is listed here. */
type Harmless =
  // Normal life. If it has bad consequences, those have events of their own.
  | `node_${"started" | "draining" | "stopped" | "down"}`
  | `${"topology" | "overlay"}_${"started" | "reconfigured"}`
  | `peer_${"alive" | "silent" | "forgotten"}`
  | `heartbeat_${"sent" | "received"}`
  | "member_quarantine"
  | "digest_forwarded"
  | "connect_node_ok"
  | "store_opening"
  | "lease_revoked"
  // The table's own events.
  | `problem_${"started" | "changed" | "ended"}`
  // Members of a group often share a name. A caller who uses it gets an error.
  | "name_ambiguous"
  // Strangers, and other clusters on the network.
  | "datagrams_refused"
  | "sender_limited"
  | "logins_refused";

export function unreachable(
  { node, advice }: { node: string; advice: string },
): Finding {
  const text = `Cannot connect: ${advice}`;
  return { kind: "node_unreachable", subject: `node ${node}`, text };
}

type Refusal = Parameters<typeof messageOf>[0] & { readonly advice: string };

/** `Cannot bind 10.0.0.1:45892: this host doesn't have the address: …` */
function refusal(
  event: Refusal,
): string {
  return `${messageOf(event)}: ${event.advice}`;
}

/** Whether a node is configured wrong. Port scanners and the like cause the other reasons. */
function isMistake(reason: string): boolean {
  return ["wrong_cookie", "not_allowed", "tls_required"].includes(reason);
}
