/**
 * Metrics that are counted as things happen.
 *
 * @module
 */
import type { NodeEvent } from "../api/events.ts";
import type { TimerStep } from "../otp/mod.ts";
import type { Tally } from "../ports/world.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import { ActorLabels, namedHistogramsMax } from "./actor_labels.ts";
import {
  type Cell,
  Counter,
  counter,
  type Family,
  Histogram,
  seriesMax,
} from "./registry.ts";
import type { DurableCounters } from "./durable_counters.ts";
import { KeyedCounters } from "./keyed_counters.ts";

const perSecond = 1_000;

type Kinds = Map<string, readonly [datagrams: Cell, bytes: Cell]>;

export class NodeCounters {
  readonly durable: DurableCounters;
  readonly keyed: KeyedCounters = new KeyedCounters();
  /** Returns the numbers of requests to spawned actors, by outcome. */
  asks: () => Readonly<Record<string, number>> = () => ({});
  readonly #datagrams = new Counter({
    name: "rookery_datagrams_total",
    help: "Datagrams received and sent.",
    labels: ["port", "direction", "kind"],
  });
  readonly #bytes = new Counter({
    name: "rookery_datagram_bytes_total",
    help: "Bytes of the datagrams received and sent.",
    labels: ["port", "direction"],
  });
  /** Shows how long the event loop was blocked. */
  readonly lag: Histogram = new Histogram({
    name: "rookery_event_loop_lag_seconds",
    help: "Delay of timers, caused by a busy event loop.",
    labels: [],
  });
  readonly requests: Histogram = new Histogram({
    name: "rookery_http_request_seconds",
    help: "Duration of HTTP requests.",
    labels: ["method", "route", "status"],
  });
  readonly #refused = new Counter({
    name: "rookery_datagrams_refused_total",
    help: "Datagrams, digests and rows of digests that were refused.",
    labels: ["place", "reason"],
  });
  readonly #sockets = new Counter({
    name: "rookery_socket_refusals_total",
    help: "Errors when opening or using a socket.",
    labels: ["place", "reason"],
  });
  readonly #crashes = new Counter({
    name: "rookery_crashes_total",
    help: "Crashes of actors.",
    labels: ["actor"],
  });
  readonly #restarts = new Counter({
    name: "rookery_restarts_total",
    help: "Restarts of actors by their supervisors.",
    labels: ["actor"],
  });
  readonly #suspensions = new Counter({
    name: "rookery_suspensions_total",
    help: "Times that an actor reached its restart limit and was suspended.",
    labels: ["actor"],
  });
  readonly #steps = new Histogram({
    name: "rookery_timer_step_seconds",
    help: "Duration of periodic work in an actor: sweeps, rounds and retries.",
    labels: ["actor", "delay"],
  });
  readonly #dials = new Histogram({
    name: "rookery_dial_seconds",
    help: "Duration of connection attempts to other nodes.",
    labels: ["outcome"],
  });
  readonly #strangers = new Counter({
    name: "rookery_connections_refused_total",
    help: "Refused connections from other nodes.",
    labels: ["reason"],
  });
  readonly #lost = new Counter({
    name: "rookery_connections_lost_total",
    help: "Lost connections to other nodes.",
    labels: ["reason"],
  });
  readonly #overloaded = new Counter({
    name: "rookery_overload_events_total",
    help:
      "Events that overloaded actors took (served), and asks that they refused as busy (refused), for each named actor or type.",
    labels: ["actor", "outcome"],
  });
  /** The series of datagrams and their bytes, by direction, port and kind. Finding them by their labels takes longer. */
  readonly #cells = {
    in: new Map<string, Kinds>(),
    out: new Map<string, Kinds>(),
  };
  readonly #troubled = new ActorLabels();
  readonly #hot = new ActorLabels();
  readonly #timed = new ActorLabels(namedHistogramsMax);

  constructor(durable: DurableCounters) {
    this.durable = durable;
  }

  get histograms(): readonly Histogram[] {
    return [this.#steps, this.lag, this.#dials, this.requests];
  }

  families(): readonly Family[] {
    return [
      ...[this.#datagrams, this.#bytes, this.#refused, this.#sockets],
      ...[this.#crashes, this.#restarts, this.#suspensions],
      ...[this.#strangers, this.#lost, this.#overloaded],
      ...this.histograms,
      ...this.durable.families(),
      ...this.keyed.families(),
      counter(
        "rookery_spawned_asks_total",
        "Requests to spawned actors and groups.",
        ["outcome"],
        Object.entries(this.asks()),
      ),
    ];
  }

  readonly datagram: Tally["datagram"] = (port, direction, kind, bytes) => {
    const ports = this.#cells[direction];
    let cells = ports.get(port)?.get(kind);
    if (!cells) {
      // Most are from removed overlays. Clearing the cache only costs new lookups.
      if (ports.size >= seriesMax) ports.clear();
      cells = [
        this.#datagrams.cell([port, direction, kind]),
        this.#bytes.cell([port, direction]),
      ];
      const kinds = getOrInsert(ports, port, (): Kinds => new Map());
      if (kinds.size < seriesMax) kinds.set(kind, cells);
    }
    cells[0].value++;
    cells[1].value += bytes;
  };

  handle(event: NodeEvent): void {
    switch (event.type) {
      case "datagrams_refused": {
        const place = `topologies/${event.topology}`;
        return this.#refused.add([place, event.reason], event.count);
      }
      case "digests_refused": {
        const place = `overlays/${event.overlay}`;
        return this.#refused.add([place, event.reason], event.count);
      }
      case "socket_refused":
        return this.#sockets.add([
          `topologies/${event.topology}/socket`,
          event.reason,
        ]);
      case "overlay_socket_refused": {
        const { overlay, socket, reason } = event;
        return this.#sockets.add([`overlays/${overlay}/${socket}`, reason]);
      }
      case "actor_crashed":
        return this.#crashes.add(this.#labelsOf(event.actor));
      case "actor_restarted":
        return this.#restarts.add(this.#labelsOf(event.actor));
      case "actor_suspended":
        return this.#suspensions.add(this.#labelsOf(event.actor));
      case "connect_node_ok":
        return this.#dials.observe(["ok"], event.durationMs / perSecond);
      case "connect_node_error":
        return this.#dials.observe(
          [event.detail],
          event.durationMs / perSecond,
        );
      case "connections_refused":
        return this.#strangers.add([event.reason], event.count);
      case "node_down":
        return this.#lost.add([event.reason]);
    }
  }

  /** `actor` is a name, or `type/key`. */
  overloaded(actor: string, outcome: "served" | "refused"): void {
    const labels = this.#hot.of(`actors/${actor.split("/", 1)[0]}`);
    this.#overloaded.add([...labels, outcome]);
  }

  #labelsOf(path: string): readonly string[] {
    // Callers choose keys.
    if (path.startsWith("keyed/")) return [path.split("/", 2).join("/")];
    const type = this.durable.withoutKey(path);
    return type === path ? this.#troubled.of(withoutMember(path)) : [type];
  }

  stepped({ path, delay, durationMs }: TimerStep): void {
    const labels = this.#timed.of(withoutMember(path), delay);
    this.#steps.observe(labels, durationMs / perSecond);
  }
}

/** Replaces the name of a pool's member, because these come and go and other nodes choose them. */
export function withoutMember(path: string): string {
  return /^(.*?\/pool)\//.exec(path)?.[1] ?? path;
}
