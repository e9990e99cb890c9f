/**
 * Finds the problems that no event reports. It looks when one of the node's timers fires anyway, and when somebody reads
 * the table. It reads only memory.
 *
 * @module
 */
import type { NodeEvent } from "../api/events.ts";
import type { Node } from "../api/node.ts";
import {
  criticalAfterMs,
  type CurrentProblem,
  type Finding,
  type Kind,
  lastingMs,
  Problems,
} from "../api/problems.ts";
import { noteProblems, unreachable } from "../api/warnings.ts";
import type { Clock, World } from "../ports/world.ts";
import { patternPrefix, wants } from "../protocol/overlay/patterns.ts";
import type { NodeCounters } from "./node_counters.ts";
import { gauge } from "./node_samples.ts";
import type { Family } from "./registry.ts";

/** Least time between two looks, time for which being alone is normal, and by which a save may be late, in ms. */
const lookMs = 5_000, aloneMs = 30_000, unsavedMsMax = 60_000;

/** A timeout adds 4 to the score of a type, and an answer takes 1. So it takes ten timeouts, and over a fifth of the calls. */
const timeoutScore = 4, scoreMax = 40;

/** Most types with a score, and most types without subscribers in one look. */
const typesMax = 64;

interface Watched {
  readonly node: Pick<Node, "overlays">;
  distribution(): undefined | {
    readonly downAfterMs: number;
    expected(): { nodes: readonly string[]; failing: readonly string[] };
    isAlone(expected: readonly string[]): boolean;
  };
  /** Whether an overlay works without a route, and the program hasn't asked for discovery. */
  readonly needsNoRoute: boolean | undefined;
  hasFakeTimers(): boolean;
  failed(error: unknown): void;
}

type Found = Omit<Finding, "kind">;

export class Detectors {
  readonly #problems: Problems;
  readonly #clock: Clock;
  readonly #counters: NodeCounters;
  /** By type, with the actor that has timed out last. */
  readonly #scores = new Map<string, readonly [number, string]>();
  /** Types that were published for nobody since the last look, with their overlays. */
  readonly #unwanted = new Map<string, string>();
  /** The subjects of expected nodes that couldn't be reached. */
  readonly #missing = new Set<string>();
  /** Set between the node's start and its stop. */
  #watched: Watched | undefined;
  #lookedAtMs = -Infinity;
  #storeDueAtMs = -Infinity;
  #wokeAtMs = -Infinity;

  constructor(clock: Clock, counters: NodeCounters, warn?: World["warn"]) {
    this.#problems = new Problems(() => clock.nowMs(), warn);
    this.#clock = clock;
    this.#counters = counters;
    counters.durable.onAsk = (type, failure) => this.asked(type, failure, true);
    counters.durable.onCensus = (census) =>
      this.#set(
        "actors_parked",
        census.filter((it) => it.parked > 0).map(({ type }) => ({
          subject: `actors of ${type}`,
          text:
            "some are parked until retry() is called. Find them with rookery durable list",
          // The store is only asked for a reader, and there may be no further one.
          holdsMs: 0,
        })),
      );
  }

  /** Returns the listener for the node's events. */
  watch(watched: Watched): (event: NodeEvent) => void {
    const note = noteProblems(this.#problems);
    return (event) => {
      const { type } = event;
      const isOffline = type === "socket_refused" &&
        event.topology === "gossip" && event.reason === "no_route";
      if (isOffline && watched.needsNoRoute) return;
      if (type === "node_started") this.#watched = watched;
      if (type === "node_draining" || type === "node_stopped") {
        this.#watched = undefined;
      }
      if (
        type === "digest_dropped" && event.reason === "no_subscriber" &&
        this.#unwanted.size < typesMax
      ) {
        this.#unwanted.set(event.digest, event.overlay);
      }
      if (
        type !== "connect_node_error" ||
        !watched.distribution()?.expected().nodes.includes(event.node)
      ) return note(event);
      // Announcements of strangers must not crowd this out. The event isn't repeated.
      const finding = unreachable(event);
      this.#missing.add(finding.subject);
      this.#problems.raise({ ...finding, lane: "expected", holdsMs: Infinity });
    };
  }

  /** A timer of the node fires. */
  fired(dueAtMs: number, nowMs: number): void {
    const watched = this.#watched, lagMs = nowMs - dueAtMs;
    if (watched && lagMs > 1_000 && dueAtMs > this.#wokeAtMs) {
      this.#wokeAtMs = nowMs;
      const limitMs = watched.distribution()?.downAfterMs ?? lookMs;
      if (lagMs >= limitMs && !watched.hasFakeTimers()) {
        const text = `blocked or paused for ${
          Math.round(lagMs / 1_000)
        } s, so others may have taken this node for dead. Look for long synchronous code, or a lack of CPU`;
        this.#problems.raise({
          kind: "node_blocked",
          subject: "event loop",
          text,
        });
      }
    }
    try {
      const isDue = nowMs - this.#lookedAtMs >= lookMs;
      if (isDue && !watched?.hasFakeTimers()) this.#look();
    } catch (error) {
      // The timer belongs to somebody else, and must fire.
      watched?.failed(error);
    }
  }

  /** An `ask` has ended. An actor's error is an answer, and a spawned actor may be gone on purpose. */
  readonly asked = (name: string, failure?: string, isType = false): void => {
    const scores = this.#scores;
    const isLate = failure === "timeout" || failure === "busy" ||
      failure === "noproc" && (isType || name.includes("/"));
    if (!isLate && scores.size === 0 || !this.#watched) return;
    const type = name.split("/", 1)[0]!;
    const [before, last] = scores.get(type) ?? [0, ""];
    // One key isn't enough: bad input can crash it so often that its calls wait.
    if (isLate && name === last && name !== type) return;
    const score = before + (isLate ? timeoutScore : -1);
    scores.delete(type);
    if (score > 0) {
      scores.set(type, [Math.min(score, scoreMax), isLate ? name : last]);
    }
    if (scores.size > typesMax) scores.delete(scores.keys().next().value!);
    if (score < scoreMax) return;
    this.#problems.raise({
      kind: "calls_unanswered",
      subject: `calls to ${type}`,
      text:
        `more than a fifth get no answer (${failure}). Check its hosts, and what its replies wait for`,
    });
  };

  /** `sinceMs` is a date. */
  list(): readonly CurrentProblem[] {
    this.#look();
    return this.#problems.list().map((it) => ({
      ...it,
      sinceMs: this.#clock.wallMs(it.sinceMs),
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

  #look(): void {
    if (!this.#watched) return;
    this.#lookedAtMs = this.#clock.nowMs();
    const { node, distribution } = this.#watched, problems = this.#problems;
    const { failing = [], nodes = [] } = distribution()?.expected() ?? {};
    problems.end(
      "discovery_refused",
      (subject) => !failing.some((it) => subject === `discovery in ${it}`),
    );
    for (const subject of this.#missing) {
      if (nodes.some((it) => subject === `node ${it}`)) continue;
      this.#missing.delete(subject);
      problems.end("node_unreachable", (it) => it === subject);
    }
    this.#set("alone", [...lonely(this.#watched, [...nodes, ...failing])]);
    const { keyed: { saving }, durable: { source } } = this.#counters;
    // A store that is down explains the rest. This part is rarer, since it visits each saved key.
    if (source?.isStoreUp() && this.#lookedAtMs >= this.#storeDueAtMs) {
      this.#storeDueAtMs = this.#lookedAtMs + unsavedMsMax / 2;
      const stalled = source.standing().filter(([, ms]) => ms >= lastingMs);
      this.#set(
        "queue_stalled",
        stalled.map(([queue]) => ({
          subject: `queue ${queue}`,
          text:
            "work waits, and none has started for minutes. The running work may hang: give it a timeoutMs, also if it is meant to take so long",
        })),
      );
      this.#set(
        "changes_unsaved",
        [...saving].flatMap(([type, read]) => {
          const { unsavedMs, everyMs } = read();
          const text =
            "changes are overdue to be saved, and a crash would lose them. An earlier warning may have the cause";
          return unsavedMs > everyMs + unsavedMsMax
            ? [{ subject: `actors of ${type}`, text }]
            : [];
        }),
      );
    }
    for (const finding of misspelt(node, this.#unwanted)) {
      problems.raise(finding);
    }
    this.#unwanted.clear();
    problems.review();
  }

  /** Makes these the only problems of their kind. */
  #set(kind: Kind, all: readonly Found[]): void {
    const isOver = (subject: string) =>
      all.every((it) => it.subject !== subject);
    this.#problems.end(kind, isOver, "the problem is over");
    for (const found of all) {
      this.#problems.raise({ kind, count: 0, holdsMs: Infinity, ...found });
    }
  }
}

/** Only settings can say that there should be others. With multicast, a node may well be the only one. */
function* lonely(
  { node: { overlays }, distribution }: Watched,
  expected: readonly string[],
): Generator<Found> {
  const graceMs = aloneMs;
  if (expected.length > 0 && distribution()?.isAlone(expected)) {
    const text = `this node is alone, and can't reach ${
      expected.toSorted().slice(0, 3).join(", ")
    }. Check the network and distribution.connect`;
    yield { subject: "cluster", text, graceMs };
  }
  for (const name of overlays.names()) {
    const settings = overlays.settings(name);
    if (settings.multicast) continue;
    const { racks, rack_name, ip, ip_hint, port } = settings;
    const seeds = racks[rack_name]?.filter((it) => it !== ip && it !== ip_hint);
    // Without a definite address, one of the seeds may be this node.
    const isVague = !ip_hint && (settings.iface || /^[0.:]*$/.test(ip ?? ""));
    if (
      !seeds || seeds.length <= (isVague ? 1 : 0) ||
      overlays.members(name).some((it) => !it.local && it.state === "reachable")
    ) continue;
    const text =
      `no other node answers, so events reach none. Check that the seeds (${
        seeds.slice(0, 3).join(", ")
      }) run with the same key, and that UDP port ${port} is open`;
    yield { subject: `overlay ${name}`, text, graceMs };
  }
}

function* misspelt(
  { overlays }: Watched["node"],
  unwanted: ReadonlyMap<string, string>,
): Generator<Finding> {
  for (const [name, entries] of Map.groupBy(unwanted, ([, name]) => name)) {
    if (!overlays.names().includes(name)) continue;
    const known = new Set(
      overlays.subscriptions(name).map((it) => it.eventType),
    );
    const spellings = [...known].map(spellingOf);
    for (const [type] of entries) {
      // Types with digits differ on purpose, as room.1 and room.2 do.
      if (wants(known, type) || /\d/.test(type)) continue;
      const letters = lettersOf(type), words = type.split(".").map(lettersOf);
      const [near] = spellings.find(([, it, count]) =>
        isNear(count ? words.slice(0, count).join("") : letters, it)
      ) ?? [];
      if (near === undefined) {
        continue;
      }
      const text = `nobody subscribes to this type; did you mean ${near}?`;
      yield {
        kind: "message_dropped",
        subject: `overlay ${name}, ${type}`,
        text,
        lane: "spelling",
      };
    }
  }
}

/** A wildcard is compared with only as many words of a type as it has before its star. */
function spellingOf(
  subscription: string,
): readonly [text: string, letters: string, words?: number] {
  const text = subscription.replace(patternPrefix, "");
  if (text === subscription) return [text, lettersOf(text)];
  return [text, lettersOf(text.slice(0, -1)), text.split(".").length - 1];
}

function lettersOf(type: string): string {
  return type.toLowerCase().replace(/[-_.:/ ]/g, "");
}

/** Whether at most one letter is added or changed, or two are swapped. Short words, such as ping and pong, must be equal. */
function isNear(a: string, b: string): boolean {
  if (a === b || Math.max(a.length, b.length) < 5) return a === b;
  let at = 0;
  while (a[at] === b[at]) at++;
  const rest = (inA: number, inB: number) =>
    a.slice(at + inA) === b.slice(at + inB);
  return rest(1, 0) || rest(0, 1) || rest(1, 1) ||
    a[at] === b[at + 1] && a[at + 1] === b[at] && rest(2, 2);
}
