/**
 * Finds the problems that no event reports. It looks when one of the node's timers fires anyway, when somebody reads
 * the table, and while a problem waits to expire. It reads the store only to count actors that it knows to be parked.
 *
 * @module
 */
import { noteAttempt } from "../crashes.ts";
import type { NodeEvent } from "../../api/events.ts";
import { failures } from "../../api/failures.ts";
import type { Node } from "../../api/node.ts";
import type {
  NodeProblem,
  ProblemNotification,
} from "../../api/node_problems.ts";
import { ProblemChanges } from "../changes.ts";
import {
  criticalAfterMs,
  type CurrentProblem,
  type Finding,
  type Kind,
  lastingMs,
  Problems,
  publicProblem,
  rowsMax,
  type WriteProblem,
} from "../table.ts";
import { noteProblems, unreachable } from "../from_events.ts";
import type { Clock } from "../../ports/world.ts";
import type { Isolation } from "../../protocol/overlay/seed_addresses.ts";
import { seedsOf } from "../../protocol/overlay/settings.ts";
import { type Cluster, Company } from "./isolation.ts";
import type { DurableSource, Parked } from "../../metrics/durable_counters.ts";
import { type Certificates, expiryOf } from "./expiry.ts";
import type { NodeCounters } from "../../metrics/node_counters.ts";
import { gauge } from "../../metrics/node_samples.ts";
import { Operations } from "./operations.ts";
import type { Family } from "../../metrics/registry.ts";
import { Restarts } from "./restarts.ts";
import { Spelling } from "./typos.ts";
import { UnansweredCalls } from "./unanswered_calls.ts";

/** Least time between two looks, in ms. Those at stored actors are rarer, since they visit each saved key. */
const lookMs = 5_000, storeLookMs = 30_000;

/** Time between two looks of a node without other timers, while a problem waits to expire, in ms. */
const idleLookMs = 30_000;

/** Time by which a save may be late, in ms. */
const unsavedMsMax = 60_000;

/** Time for which events may wait for a host, as in a deployment, in ms. */
const awaitedMsMax = 60_000;

/** A pause of the event loop that is never a problem, and one that is if no setting says otherwise, in ms. */
const blockedMsMin = 1_000, blockedMsDefault = 5_000;

interface Watched {
  readonly node: Pick<Node, "overlays">;
  distribution(): Cluster | undefined;
  certificates?(): Certificates;
  isolation?(overlay: string): Isolation | undefined;
  /** Whether an overlay works without a route, and the program hasn't asked for discovery. */
  readonly needsNoRoute: boolean | undefined;
  hasFakeTimers(): boolean;
  /** Sets a timer that keeps no program from ending, and returns a function that cancels it. */
  later(fire: () => void, delayMs: number): () => void;
  publish(event: ProblemNotification): void;
  failed(error: unknown): void;
}

type Found = Omit<Finding, "kind">;

export class Detectors {
  readonly operations: Operations;
  readonly #problems: Problems;
  readonly #clock: Clock;
  readonly #counters: NodeCounters;
  readonly #calls: UnansweredCalls;
  readonly #company = new Company();
  readonly #restarts = new Restarts();
  readonly #spelling = new Spelling();
  /** The subjects of expected nodes that couldn't be reached. */
  readonly #missing = new Set<string>();
  /** Set between the node's start and its stop. */
  #watched: Watched | undefined;
  #publish: Watched["publish"] | undefined;
  #cancelLook: (() => void) | undefined;
  #hasParked = false;
  #lookedAtMs = -Infinity;
  #storeDueAtMs = -Infinity;
  #wokeAtMs = -Infinity;

  constructor(clock: Clock, counters: NodeCounters, write?: WriteProblem) {
    const changes = new ProblemChanges((event) => this.#changed(event));
    this.#problems = new Problems(() => clock.nowMs(), write, changes);
    this.#calls = new UnansweredCalls(() => clock.nowMs());
    this.#clock = clock;
    this.#counters = counters;
    const { durable, keyed } = counters;
    durable.onProblem = keyed.onProblem = (finding) => this.#raise(finding);
    this.operations = new Operations(this.#problems, () => clock.nowMs());
    durable.endingsOf = keyed.endingsOf = this.operations.of;
    durable.onRetry = this.operations.retried;
    durable.onAsk = (type, failure) =>
      this.asked(failure === undefined ? type : `${type}/`, failure);
    durable.onAttempt = (type, name, failure) =>
      noteAttempt(this.#problems, type, name, failure);
    durable.onCensus = (census) => {
      const parked = census.filter((it) => it.parked > 0).map((it) => ({
        ...parkedActors(
          it.type,
          it,
          "Fix it, and then use rookery durable retry",
        ),
        // The next count may fail.
        holdsMs: 0,
      }));
      this.#hasParked = parked.length > 0;
      this.#set("actors_parked", parked);
    };
  }

  /** Returns the listener for the node's events. */
  watch(watched: Watched): (event: NodeEvent) => void {
    const note = noteProblems(this.#problems);
    this.#publish = watched.publish;
    return (event) => {
      const { type } = event;
      const isOffline = type === "socket_refused" &&
        event.topology === "gossip" &&
        (["no_route", "probe_lost"].includes(event.reason) ||
          hasSeeds(watched.node.overlays));
      if (isOffline && watched.needsNoRoute) return;
      if (type === "node_started") {
        this.#watched = watched;
        this.#lookLater();
      }
      if (type === "node_draining" || type === "node_stopped") this.stop();
      if (failures.get(event)?.fate === "parked") this.#hasParked = true;
      if (type === "digest_dropped" && event.reason === "no_subscriber") {
        this.#spelling.unwanted(event.overlay, event.digest);
      }
      this.#company.note(event);
      this.#restarts.note(event);
      if (
        type !== "connect_node_error" ||
        !watched.distribution()?.expected().nodes.includes(event.node)
      ) return note(event);
      // Announcements of strangers must not crowd this out. The event isn't repeated.
      const graceMs = this.#restarts.graceMs(event);
      const finding = { ...unreachable(event), graceMs };
      this.#missing.add(finding.subject);
      this.#problems.raise({ ...finding, lane: "expected", holdsMs: Infinity });
    };
  }

  stop(): void {
    this.#watched = undefined;
    this.#cancelLook?.();
  }

  /** A timer of the node fires. */
  fired(dueAtMs: number, nowMs: number): void {
    const watched = this.#watched, lagMs = nowMs - dueAtMs;
    // All timers of one pause are late.
    const isLate = lagMs > blockedMsMin && dueAtMs > this.#wokeAtMs;
    const isDue = nowMs - this.#lookedAtMs >= lookMs;
    if (!(isLate || isDue) || !watched || watched.hasFakeTimers()) return;
    try {
      if (isLate) this.#woke(watched, lagMs);
      if (isDue) this.#look();
    } catch (error) {
      // The timer belongs to somebody else, and must fire.
      watched.failed(error);
    }
  }

  /** An `ask` has ended. */
  readonly asked = (name: string, failure: string | undefined): void => {
    const finding = this.#watched && this.#calls.note(name, failure);
    if (finding) this.#raise(finding);
  };

  /** `sinceMs` is a date. */
  list(): readonly CurrentProblem[] {
    this.#look();
    return this.#problems.list().map((it) => ({
      ...it,
      sinceMs: this.#clock.wallMs(it.sinceMs),
    }));
  }

  async read(): Promise<readonly NodeProblem[]> {
    if (this.#watched) await this.#counters.durable.refresh();
    return this.list().map((problem) => ({
      ...publicProblem(problem),
      ...problem.stack?.length ? { stack: [...problem.stack] } : {},
    }));
  }

  /** Each series always exists, so that it falls to 0. */
  family(): Family {
    const found = Map.groupBy(this.list(), (it) => it.kind + it.severity);
    const samples = Object.entries(criticalAfterMs).flatMap(([kind, ms]) =>
      (ms < Infinity ? ["warning", "critical"] : ["warning"]).map((
        severity,
      ) => ({
        labels: [kind, severity],
        value: found.get(kind + severity)?.length ?? 0,
      }))
    );
    const help = "Current problems, which GET /v1/problems explains.";
    return gauge("rookery_problems", help, ["kind", "severity"], samples);
  }

  #changed({ type, problem }: ProblemNotification): void {
    const dated = { ...problem, sinceMs: this.#clock.wallMs(problem.sinceMs) };
    // Listeners must get the cause first, and must not run in the middle of an actor's step.
    Promise.resolve().then(() => this.#publish?.({ type, problem: dated }));
    this.#lookLater();
  }

  /** An idle node has no timer, and would never report the end of a problem. */
  #lookLater(): void {
    if (this.#cancelLook || !this.#problems.willExpire) return;
    this.#cancelLook = this.#watched?.later(() => {
      const nowMs = this.#clock.nowMs();
      this.#cancelLook = undefined;
      // Before the look, so that a problem which expires during it gets another.
      this.#lookLater();
      this.#lookedAtMs = -Infinity;
      this.fired(nowMs, nowMs);
    }, idleLookMs);
  }

  #woke({ distribution }: Watched, lagMs: number): void {
    this.#wokeAtMs = this.#clock.nowMs();
    if (lagMs < (distribution()?.downAfterMs ?? blockedMsDefault)) return;
    // Nobody waits for a lone script without a lease.
    if (!this.#company.hasMetOthers && !this.#counters.durable.source) return;
    const seconds = Math.round(lagMs / 1_000);
    const text =
      `blocked or paused for ${seconds} s, so others may have taken this node for dead. Look for long synchronous code, or a lack of CPU`;
    this.#raise({ kind: "node_blocked", subject: "event loop", text });
  }

  #look(): void {
    if (!this.#watched) return;
    const nowMs = this.#lookedAtMs = this.#clock.nowMs();
    const { overlays } = this.#watched.node,
      { source } = this.#counters.durable;
    const cluster = this.#watched.distribution();
    this.#endUnexpected(cluster);
    this.#lookAtCertificates();
    const { isolation } = this.#watched;
    this.#set("alone", [
      ...this.#company.missing(overlays, cluster, isolation),
    ]);
    for (const finding of this.#company.unheard(overlays, cluster, nowMs)) {
      this.#raise(finding);
    }
    // A store that is down explains the rest.
    if (source?.isStoreUp() && nowMs >= this.#storeDueAtMs) {
      this.#storeDueAtMs = nowMs + storeLookMs;
      this.#lookAtDurable(source);
      this.#lookAtSaved();
      if (this.#hasParked) {
        this.#counters.durable.refresh().catch(this.#watched.failed);
      }
    }
    for (const finding of this.#spelling.take(overlays)) this.#raise(finding);
    this.#calls.prune();
    this.#problems.review();
  }

  /** Ends the problems with nodes and lookups that the settings no longer lead to. */
  #endUnexpected(cluster: Cluster | undefined): void {
    const { failing = [], nodes = [] } = cluster?.expected() ?? {};
    this.#problems.end(
      "discovery_refused",
      (subject) => !failing.some((it) => subject === `discovery in ${it}`),
    );
    const expected = new Set(nodes.map((node) => `node ${node}`));
    for (const subject of this.#missing.difference(expected)) {
      this.#missing.delete(subject);
      this.#problems.end("node_unreachable", (it) => it === subject);
    }
  }

  #lookAtDurable(source: DurableSource): void {
    const hanging = source.hanging().map(({ type, work }) => ({
      subject: `a run of ${work} of ${type}`,
      about: { type },
      text:
        "has lasted for over five minutes, and may hang. Give it a timeoutMs, also if it is meant to take so long",
      isIntended: true,
    }));
    this.#set("work_failing", hanging, "hanging");
    const blocked = [...source.blocked()].map(([type, id]) => ({
      subject: `steps of ${type}`,
      text:
        `the store fails or hangs for ${id}. Look for a lock or a constraint in the database`,
      // An event has reported the beginning, and an outage of the whole store doesn't count.
      graceMs: lastingMs,
      holdsMs: 0,
    }));
    this.#set("work_failing", blocked, "blocked");
    const stalled = source.standing().filter(([, ms]) => ms >= lastingMs);
    this.#set(
      "queue_stalled",
      stalled.map(([queue]) => ({
        subject: `queue ${queue}`,
        text:
          "work waits, and none has started for minutes. The running work may hang: give it a timeoutMs, also if it is meant to take so long",
      })),
    );
    const text =
      "they are overdue, and no node hosts their type. Host it, or delete them";
    // An event has reported the beginning.
    const graceMs = lastingMs;
    this.#set("type_unhosted", ofTypes(source.unhosted(), { text, graceMs }));
    const awaited = source.awaited().map((type) => ({
      subject: `events for ${type}`,
      text:
        `they wait at their senders. Check the spelling, that a node hosts ${type}, and that its actors answer`,
      graceMs: awaitedMsMax,
      // The host may be a switched-off device.
      isIntended: true,
    }));
    this.#set("type_unhosted", awaited, "awaited");
  }

  #lookAtCertificates(): void {
    const { expiring, expired } = expiryOf(
      this.#watched?.certificates?.(),
      this.#clock.wallMs(this.#lookedAtMs),
      this.#company.hasMetOthers,
    );
    // The log must not say that the problem is over when the certificate expires.
    this.#problems.end(
      "advice",
      (it) => expired.some(({ subject }) => subject === it),
    );
    this.#set("advice", expiring, "certificate");
    this.#set("network_refused", expired, "certificate");
  }

  #lookAtSaved(): void {
    const { saving, parked } = this.#counters.keyed;
    const overdue = [...saving.keys()].filter((type) => {
      const { unsavedMs, everyMs } = saving.get(type)!();
      return unsavedMs > everyMs + unsavedMsMax;
    });
    const unsaved =
      "changes are overdue to be saved, and a crash would lose them. An earlier warning may have the cause";
    this.#set("changes_unsaved", ofTypes(overdue, { text: unsaved }));
    const resting = [...parked].flatMap(([type, count]) => {
      const found = count(), advice = "An event starts new attempts";
      return found.parked > 0 ? [parkedActors(type, found, advice)] : [];
    });
    this.#set("actors_parked", resting, "saved");
  }

  /** Makes these the only problems in a lane of their kind. */
  #set(kind: Kind, all: readonly Found[], lane = ""): void {
    const isOver = (subject: string, other: string): boolean =>
      other === lane && all.every((it) => it.subject !== subject);
    this.#problems.end(kind, isOver, "the problem is over");
    for (const found of all.slice(0, rowsMax)) {
      this.#raise({ kind, lane, count: 0, holdsMs: Infinity, ...found });
    }
  }

  #raise(finding: Finding): void {
    this.#problems.raise({ ...finding, isDetected: true });
  }
}

/** Whether the program expects a network without multicast. */
function hasSeeds(overlays: Node["overlays"]): boolean {
  return overlays.names().some((name) => seedsOf(overlays.settings(name)));
}

function parkedActors(
  type: string,
  { parked, parkedBy = "unknown" }: Parked,
  advice: string,
): Found {
  const many = parked === 1 ? "1 is parked" : `${parked} are parked, one`;
  return {
    subject: `actors of ${type}`,
    text: `${many} after this error: ${parkedBy}. ${advice}`,
  };
}

function ofTypes(
  types: readonly string[],
  found: Omit<Found, "subject">,
): readonly Found[] {
  return types.map((type) => ({ subject: `actors of ${type}`, ...found }));
}
