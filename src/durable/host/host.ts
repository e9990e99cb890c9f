/**
 * Runs the durable actors that fall to this node.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import type { References } from "../../wire/values/encode.ts";
import { Activation } from "./activation.ts";
import type { ActivationHost } from "./activation_host.ts";
import type { HostedType } from "../machine/hosted_type.ts";
import { deleteDone } from "../record/deletion.ts";
import { groupAppends } from "../store/grouped_appends.ts";
import {
  type Batch,
  type Outcome,
  partsOf,
  TryAgain,
} from "../record/message.ts";
import { ownerOf } from "../client/placement.ts";
import { failure } from "../record/replies.ts";
import type { Due, DurableStore, StoredActor } from "../../ports/store.ts";
import { Misfit } from "../machine/stored_fit.ts";

/** Time between two searches for actors that are due, in ms. */
export const SCAN_MS = 2_000;

/** Actors that one search wakes. The next one finds the others. */
const WOKEN_MAX = 10_000;

/** Actors read from the store at once. */
const PAGE = 1_000;

/** Time between two deletions of old actors, in ms. */
const DELETION_MS = 60_000;

/** Time until the next attempt to load an actor that can't be restored, in ms. */
const BROKEN_MS = 60_000;

/** What the host needs from its node. */
export interface DurableHostParts
  extends Pick<ActivationHost, "durableIdOf" | "post" | "random" | "report"> {
  readonly node: string;
  readonly clock: Clock;
  readonly store: DurableStore;
  readonly references: References;
  readonly stateBytesMax: number;
  /** Connected nodes that host a type of actors, this one included. With `version`, only those with this one of its machine. */
  hostsOf(id: string, version?: string): readonly string[];
  /** Passes messages on to another node. */
  deliver(node: string, batch: Batch): Promise<readonly Outcome[]>;
}

export class DurableHost {
  readonly #parts: DurableHostParts;
  readonly #types = new Map<string, HostedType>();
  readonly #activations = new Map<string, Activation>();
  readonly #runs = new Set<Promise<void>>();
  /** Timers of actors that are due before the next search. */
  readonly #alarms = new Map<string, unknown>();
  /** Actors that can't be restored, with the time of the next attempt. */
  readonly #broken = new Map<string, number>();
  readonly #activationHost: ActivationHost;
  #deletionAtMs = -Infinity;
  #isClosing = false;

  constructor(parts: DurableHostParts) {
    this.#parts = parts;
    const { store } = parts;
    const isClosing = () => this.#isClosing;
    this.#activationHost = {
      node: parts.node,
      random: parts.random,
      clock: parts.clock,
      references: parts.references,
      stateBytesMax: parts.stateBytesMax,
      get isClosing() {
        return isClosing();
      },
      typeOf: (id) => this.#typeOf(id),
      load: (id) => store.load(id),
      append: groupAppends(store),
      durableIdOf: (target) => parts.durableIdOf(target),
      post: (...given) => parts.post(...given),
      report: (...given) => parts.report(...given),
    };
  }

  /** Ids of the actors in memory. */
  get loaded(): readonly string[] {
    return [...this.#activations.keys()];
  }

  add(name: string, type: HostedType): void {
    this.#types.set(name, type);
  }

  get types(): ReadonlyMap<string, HostedType> {
    return this.#types;
  }

  has(name: string): boolean {
    return this.#types.has(name);
  }

  /**
   * Processes messages, or passes them on to the node that runs the actor.
   *
   * @throws {TryAgain} If the messages must be sent again.
   */
  async receive(batch: Batch): Promise<readonly Outcome[]> {
    const { to, isFinal = false } = batch;
    const { node, deliver, store } = this.#parts;
    if (!isFinal && !this.#activations.has(to)) {
      const holder = this.#workerOf(to, await store.load(to));
      if (holder !== undefined && holder !== node) {
        return await deliver(holder, batch);
      }
    }
    try {
      return await this.#activate(to).receive(batch);
    } catch (error) {
      if (error instanceof TryAgain) throw error;
      const other = isFinal ? undefined : this.#fittingNode(to, error);
      if (other !== undefined) {
        return await deliver(other, { ...batch, isFinal: true });
      }
      const outcome = failure("error", this.#parts.references, error);
      return batch.messages.map(() => outcome);
    }
  }

  /** Finds actors that are due and fall to this node. Call it regularly, and when nodes join or leave. */
  async scan(): Promise<void> {
    this.#deleteDone();
    const { clock, node, store } = this.#parts;
    for (const [id, activation] of this.#activations) {
      if (this.#ownerOf(id) === node) activation.tidy();
      else activation.nudge();
    }
    const unseen = new Map(this.#activations);
    const untilMs = clock.wallMs() + SCAN_MS;
    let woken = 0, last: Due | undefined;
    do {
      const page = await store.due(untilMs, PAGE, last);
      for (const due of page) {
        const { id, dueAtMs } = due;
        if (due.writer === node) unseen.delete(id);
        if (!this.has(partsOf(id)[0]) || this.#activations.has(id)) continue;
        const holder = this.#workerOf(id, due) ?? this.#ownerOf(id);
        if (holder !== node) continue;
        this.#wakeAt(id, dueAtMs);
        woken++;
      }
      last = page.length === PAGE ? page.at(-1) : undefined;
    } while (last && woken < WOKEN_MAX && !this.#isClosing);
    // Actors with work are due, unless another process has changed or deleted them.
    if (!last) { for (const activation of unseen.values()) activation.check(); }
  }

  /** Deletes old actors, if it is time to. Of the nodes that host a type, one does it. */
  #deleteDone(): void {
    const { clock, node, store } = this.#parts;
    if (clock.nowMs() < this.#deletionAtMs) return;
    this.#deletionAtMs = clock.nowMs() + DELETION_MS;
    for (const [name, { deleteDoneAfterMs }] of this.#types) {
      if (deleteDoneAfterMs === undefined) continue;
      if (this.#ownerOf(`${name}/`) !== node) continue;
      const beforeMs = clock.wallMs() - deleteDoneAfterMs;
      // If the store fails, the search for due actors reports it.
      const run = deleteDone(store, name, beforeMs, node, () => this.#isClosing)
        .catch(() => {});
      this.#runs.add(run);
      void run.then(() => this.#runs.delete(run));
    }
  }

  /** Lets all actors finish their current step, so that other nodes can continue them. */
  async close(): Promise<void> {
    this.#isClosing = true;
    for (const alarm of this.#alarms.values()) {
      this.#parts.clock.clearTimeout(alarm);
    }
    this.#alarms.clear();
    for (const activation of this.#activations.values()) activation.nudge();
    await Promise.all(this.#runs);
  }

  #typeOf(id: string): HostedType {
    const [name] = partsOf(id);
    const type = this.#types.get(name);
    if (type) return type;
    throw new TypeError(`This node doesn't host the type ${name}`);
  }

  #ownerOf(id: string): string | undefined {
    return ownerOf(id, this.#parts.hostsOf(id));
  }

  /** The node on which work of the actor is running. The actor stays there, so that the work runs only once. */
  #workerOf(
    id: string,
    stored: Pick<StoredActor | Due, "dueAtMs" | "writer"> | undefined,
  ): string | undefined {
    if (stored?.dueAtMs !== 0) return undefined;
    const isConnected = this.#parts.hostsOf(id).includes(stored.writer);
    return isConnected ? stored.writer : undefined;
  }

  /** Returns a node with the version of an actor that doesn't fit this node's machine. */
  #fittingNode(id: string, error: unknown): string | undefined {
    if (!(error instanceof Misfit)) return undefined;
    const { node, hostsOf } = this.#parts;
    const others = hostsOf(id, error.version).filter((name) => name !== node);
    return this.#typeOf(id).version === error.version
      ? undefined
      : ownerOf(id, others);
  }

  #wakeAt(id: string, dueAtMs: number): void {
    const { clock } = this.#parts;
    const inMs = Math.max(dueAtMs, this.#broken.get(id) ?? 0) - clock.wallMs();
    // Later ones are found by a later search.
    if (this.#isClosing || inMs > SCAN_MS || this.#alarms.has(id)) return;
    const wake = () => {
      this.#alarms.delete(id);
      this.#activate(id);
    };
    this.#alarms.set(id, clock.setTimeout(wake, Math.max(0, inMs)));
  }

  /** Lets another node do what is due. If that fails, the next search finds the actor again. */
  #wakeOn(node: string, id: string): void {
    const messages = [{ n: 0, control: "snapshot" }] as const;
    const batch = { to: id, from: this.#parts.node, messages, isFinal: true };
    this.#parts.deliver(node, batch).catch(() => {});
  }

  #activate(id: string): Activation {
    if (this.#isClosing) throw new TryAgain("The node is stopping");
    const known = this.#activations.get(id);
    if (known) return known;
    const activation = new Activation(id, this.#activationHost);
    this.#activations.set(id, activation);
    const run = this.#run(id, activation);
    this.#runs.add(run);
    void run.then(() => this.#runs.delete(run));
    return activation;
  }

  async #run(id: string, activation: Activation): Promise<void> {
    let dueAtMs = Infinity;
    try {
      dueAtMs = await activation.run();
      this.#broken.delete(id);
    } catch (error) {
      const other = this.#fittingNode(id, error);
      if (other !== undefined) this.#wakeOn(other, id);
      else if (!(error instanceof TryAgain)) {
        const { clock, report } = this.#parts;
        this.#broken.set(id, clock.wallMs() + BROKEN_MS);
        report(id, { type: "unreadable", error });
      }
    }
    this.#activations.delete(id);
    this.#wakeAt(id, dueAtMs);
  }
}
