/**
 * Checks what happens to each event that a program publishes in an overlay: it must be delivered, refused to the
 * caller, or reported as dropped, and no subscription may receive it twice.
 *
 * @module
 */
import type {
  NodeEvent,
  OverlayClient,
  OverlaySubscription,
} from "../../mod.ts";
import type { RunningNode } from "../../src/node.ts";
import type { Subscription } from "../../src/overlays/subscription.ts";

/** A subscription and its received events. */
interface Subscribed {
  /** Member name of its owner. */
  readonly member: string;
  readonly eventTypes: ReadonlySet<string>;
  /** Number of deliveries by event id. */
  readonly received: Map<string, number>;
  /** When it last received an event of each member, in ms. */
  readonly lastReceivedAtMs: Map<string, number>;
  /** Of a client: whether that member is its node. Other members only know the node, which may not get their events. */
  readonly isClientOf?: (member: string) => boolean;
  isOpen: boolean;
}

/** An accepted event. */
interface Published {
  readonly id: string;
  /** Member name of its publisher. */
  readonly by: string;
  /** Subscriptions that were open when it was published. */
  readonly open: readonly Subscribed[];
  /** Members that must receive it, because they received earlier events of this publisher and are still subscribed. */
  readonly known: ReadonlySet<string>;
  /** Number of earlier changes of settings. */
  readonly changes: number;
}

/** Silence after which a publisher may forget a subscriber, in ms: slightly below the default. */
const knownMs = 150_000;

export class MessageAudit {
  readonly #nowMs: () => number;
  readonly #subscribed: Subscribed[] = [];
  readonly #published = new Map<string, Published>();
  /** Members to which each event was sent, by event id. */
  readonly #sentTo = new Map<string, Set<string>>();
  /** Members for which an event was reported as dropped, by event id. */
  readonly #dropped = new Map<string, Set<string>>();
  /** Subscriptions that were open when the program ended. */
  #survivors: ReadonlySet<Subscribed> = new Set();
  #isLossy = false;
  #changes = 0;

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  /** Whether so many packets are lost that publishers may forget subscribers. */
  set isLossy(isLossy: boolean) {
    this.#isLossy = isLossy;
    this.#forgetKnown();
  }

  /** Handles an event of a node. */
  record(event: NodeEvent): void {
    if (event.type === "digest_forwarded") add(this.#sentTo, event);
    if (event.type === "digest_dropped") add(this.#dropped, event);
  }

  /** Observes the events that a node publishes and receives. */
  watch({ overlays, events }: RunningNode): void {
    const publish = overlays.publish.bind(overlays);
    overlays.publish = (name, eventType, fields, to) => {
      const by = overlays.settings(name).member_name;
      const open = this.#subscribed.filter(({ isOpen, eventTypes }) =>
        isOpen && eventTypes.has(eventType)
      );
      const known = this.#knownTo(by, open);
      const id = publish(name, eventType, fields, to);
      const changes = this.#changes;
      this.#published.set(id, { id, by, open, known, changes });
      return id;
    };
    const subscribe = overlays.subscribe.bind(overlays);
    overlays.subscribe = (name, eventTypes) => {
      const { member_name } = overlays.settings(name);
      return this.#observe(subscribe(name, eventTypes), member_name);
    };
    const reconfigure = overlays.reconfigure.bind(overlays);
    /** For each change between multicast and unicast, the number of events before it. */
    const switches: { overlay: string; member: string; at: number }[] = [];
    // Such a change is a goodbye. Only the node itself reports what it misses from then until the gap.
    events.subscribe((event) => {
      if (event.type !== "digests_missed") return;
      for (const { overlay, member, at } of switches) {
        if (overlay === event.overlay) this.#excuse(member, event.member, at);
      }
    });
    overlays.reconfigure = (name, settings) => {
      const before = overlays.names().includes(name) && overlays.settings(name);
      if (before && !before.multicast !== !settings.multicast) {
        const at = this.#published.size;
        switches.push({ overlay: name, member: before.member_name, at });
      }
      this.#forgetKnown();
      return reconfigure(name, settings).finally(() => this.#forgetKnown());
    };
  }

  /** Observes the events that a client publishes and receives. Subscribes it to `eventType`. */
  watchClient(
    client: OverlayClient,
    eventType: string,
    isClientOf: (member: string) => boolean = () => false,
  ): void {
    const { name } = client;
    client.events.subscribe((event) => {
      if (event.type !== "digest_dropped") return;
      add(this.#dropped, { id: event.id, to: [name] });
    });
    const publish = client.publish.bind(client);
    client.publish = (eventType, fields) => {
      const id = publish(eventType, fields);
      const noSubscribers = { open: [], known: new Set<string>(), changes: 0 };
      this.#published.set(id, { id, by: name, ...noSubscribers });
      return id;
    };
    this.#observe(client.subscribe([eventType]), name, isClientOf);
  }

  /**
   * Call it after the program, when the network works again. From then on, open subscriptions should receive all
   * events.
   */
  endProgram(): void {
    this.#survivors = new Set(this.#subscribed.filter(({ isOpen }) => isOpen));
  }

  /** Events that have not reached members with a connection to the publisher. */
  late(): readonly string[] {
    return this.#missing(({ lastReceivedAtMs }, by) =>
      lastReceivedAtMs.has(by)
    );
  }

  /** Violations of the guarantee, after all nodes have stopped. */
  faults(): readonly string[] {
    const faults = this.#missing(() => true);
    for (const { member, received } of this.#subscribed) {
      for (const [id, count] of received) {
        if (count > 1) faults.push(`${member} got event ${id} ${count} times`);
      }
    }
    for (const { id, by, known } of this.#published.values()) {
      const sentTo = this.#sentTo.get(id);
      const isReceived = this.#subscribed.some(({ received }) =>
        received.has(id)
      );
      if (!sentTo && !isReceived && !this.#dropped.has(id)) {
        faults.push(`event ${id} of ${by} disappeared`);
      }
      for (const member of known) {
        if (sentTo?.has(member)) continue;
        faults.push(`event ${id} of ${by} was not sent to ${member}`);
      }
    }
    return faults;
  }

  /** Excuses a publisher's events from number `at` on, unless one has arrived: then the gap has another cause. */
  #excuse(member: string, publisher: string, at: number): void {
    const events = [...this.#published.values()].slice(at).filter(({ by }) =>
      by === publisher
    );
    const hasResumed = this.#subscribed.some((each) =>
      each.member === member && events.some(({ id }) => each.received.has(id))
    );
    if (hasResumed) return;
    for (const { id } of events) add(this.#dropped, { id, to: [member] });
  }

  #missing(isIncluded: (to: Subscribed, by: string) => boolean): string[] {
    const missing: string[] = [];
    for (const { id, by, open } of this.#published.values()) {
      for (const subscribed of open) {
        const { member, received } = subscribed;
        const isSent = this.#sentTo.get(id)?.has(member) &&
          this.#survivors.has(subscribed) && isIncluded(subscribed, by);
        const isDue = member === by || isSent;
        if (!isDue || received.has(id)) continue;
        if (this.#dropped.get(id)?.has(member)) continue;
        missing.push(`event ${id} of ${by} did not reach ${member}`);
      }
    }
    return missing;
  }

  #knownTo(by: string, open: readonly Subscribed[]): ReadonlySet<string> {
    const sinceMs = this.#nowMs() - knownMs;
    const known = open.filter(({ member, lastReceivedAtMs, isClientOf }) =>
      member !== by && (isClientOf?.(by) ?? true) &&
      (lastReceivedAtMs.get(by) ?? -Infinity) > sinceMs
    );
    return new Set(known.map(({ member }) => member));
  }

  #forgetKnown(): void {
    this.#changes++;
    for (const { lastReceivedAtMs } of this.#subscribed) {
      lastReceivedAtMs.clear();
    }
  }

  #observe(
    subscription: OverlaySubscription,
    member: string,
    isClientOf?: Subscribed["isClientOf"],
  ): Subscription {
    const observed = subscription as Subscription;
    const { eventTypes } = observed;
    const subscribed: Subscribed = {
      ...{
        member,
        eventTypes,
        received: new Map(),
        lastReceivedAtMs: new Map(),
      },
      ...(isClientOf && { isClientOf }),
      isOpen: true,
    };
    this.#subscribed.push(subscribed);
    const push = observed.push.bind(observed);
    observed.push = (event) => {
      const { received, lastReceivedAtMs } = subscribed;
      received.set(event.id, (received.get(event.id) ?? 0) + 1);
      const published = this.#published.get(event.id);
      // The group also delivers events of publishers that don't know this member yet.
      const isKnown = this.#sentTo.get(event.id)?.has(member);
      if (published?.changes === this.#changes && isKnown && !this.#isLossy) {
        lastReceivedAtMs.set(published.by, this.#nowMs());
      }
      return push(event);
    };
    const close = observed.close.bind(observed);
    observed.close = () => {
      subscribed.isOpen = false;
      close();
    };
    return observed;
  }
}

function add(
  members: Map<string, Set<string>>,
  { id, to }: { readonly id: string; readonly to: readonly string[] },
): void {
  const known = members.getOrInsertComputed(id, () => new Set());
  for (const member of to) known.add(member);
}
