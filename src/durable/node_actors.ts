/**
 * The actors of a node, durable ones included.
 *
 * On each node, one actor for each type receives the messages for the durable actors of that type. The directory lists
 * these, so that every node knows which ones host a type, and which version of its machine.
 *
 * @module
 */
import { type AnyStateMachine, type EventObject, fromCallback } from "xstate";
import type { HostOptions } from "../api/durable.ts";
import type { Node } from "../api/node.ts";
import type { RunningActors } from "../processes/actors.ts";
import { processLogic } from "../processes/logic.ts";
import { ActorHandle } from "../processes/typed/actor_handle.ts";
import { ActorReference } from "../processes/typed/actor_reference.ts";
import { ClusterActors } from "../processes/typed/typed_actors.ts";
import {
  DIRECTORY_SCOPE,
  directoryTerm,
} from "../protocol/messaging/directory.ts";
import { uuidOf } from "../protocol/uuid.ts";
import type { Clock, World } from "../ports/world.ts";
import { format, type Pid, type Term } from "../wire/etf/mod.ts";
import type { NodeNotification } from "../api/events.ts";
import type { LocalActor } from "../api/erlang.ts";
import {
  DurableHandle,
  type DurableHandles,
  reportDrop,
} from "./client/handle.ts";
import { DurableHost, SCAN_MS } from "./host/host.ts";
import { hostedType } from "./machine/hosted_type.ts";
import { NodeStore } from "./store/node_store.ts";
import { eventOf } from "./host/problem_event.ts";
import { Mailer, type MailFailure } from "./client/mail.ts";
import { type Batch, type Outcome, partsOf } from "./record/message.ts";
import type { DurableStore } from "../ports/store.ts";

/** Longest id, which databases can index. */
const ID_CHARS_MAX = 512;

/** How long `close` waits for the store, in ms. */
const CLOSE_MS = 5_000;

/** The type of `node.actor(…)` with a key and without one, since both are one method here. */
type AnyDurableActor = ReturnType<Node["actor"]>;

/** The event with which nodes pass messages on to each other. */
interface Delivery {
  readonly batch: Batch;
  readonly reply: (outcomes: Promise<readonly Outcome[]>) => void;
}

interface Parts {
  readonly world: Pick<World, "clock" | "random">;
  readonly settings: {
    readonly store: string | DurableStore;
    readonly state_bytes_max: number;
  } | undefined;
  readonly dropped: DurableHandles["dropped"];
  readonly publish: (notification: NodeNotification) => void;
}

export class NodeActors extends ClusterActors
  implements Pick<Node, "spawn" | "actor" | "group" | "host"> {
  readonly #running: RunningActors;
  readonly #parts: Parts;
  readonly #clock: Clock;
  readonly #mailer: Mailer;
  readonly #handles: DurableHandles;
  /** The actors that receive messages for a type, with their groups in the directory. */
  readonly #hosting = new Map<LocalActor, readonly Term[]>();
  readonly #store: NodeStore;
  #host: DurableHost | undefined;
  #scanning: unknown;
  #isScanning = false;
  /** Whether the last search succeeded. */
  #hasStore = true;
  #isClosing = false;
  #closed: Promise<void> | undefined;

  constructor(running: RunningActors, parts: Parts) {
    super(running);
    this.#running = running;
    this.#parts = parts;
    this.#store = new NodeStore(parts.settings?.store);
    const { world, dropped } = parts;
    const { clock } = world;
    this.#clock = clock;
    const { references, listenerFailed, unreachable } = running.access.handles;
    this.#mailer = new Mailer({
      clock,
      hostsOf: (id) => this.#pidsOf(id).map(({ node }) => node),
      deliver: (node, batch) => this.#deliver(node, batch),
    });
    let last = 0;
    this.#handles = {
      mailer: this.#mailer,
      references,
      nowMs: () => clock.nowMs(),
      // A restarted node numbers its messages from the start.
      sender: `${running.access.registry.node}:${
        uuidOf(world.random.bytes(16))
      }`,
      next: () => ++last,
      dropped,
      listenerFailed,
      unreachable,
    };
    running.access.handles.durable = (type, key) =>
      new DurableHandle(type, key, this.#handles).ref;
  }

  /** Opens the store. Throws if that fails. */
  open(): Promise<void> {
    return this.#store.open();
  }

  /** What the inspector shows of durable actors; undefined without any. */
  get durable() {
    const host = this.#host;
    return host && {
      store: this.#store.store,
      types: host.types,
      references: this.#handles.references,
      actor: (type: string, key: string) => this.actor(type, key),
    };
  }

  override actor(target: string | Pid, key?: string): AnyDurableActor {
    if (key === undefined) return super.actor(target) as AnyDurableActor;
    if (typeof target !== "string") {
      throw new TypeError("A process has no key");
    }
    const isValid = key !== "" && key.isWellFormed() && !key.includes("\0") &&
      target.length + key.length < ID_CHARS_MAX;
    if (isValid) return new DurableHandle(target, key, this.#handles);
    throw new TypeError(
      `Invalid key ${JSON.stringify(key)}: use 1 to ${
        ID_CHARS_MAX - target.length - 1
      } characters`,
    );
  }

  host(
    name: string,
    machine: AnyStateMachine,
    options: HostOptions & { readonly input?: (key: string) => unknown } = {},
  ): void {
    const type = hostedType(name, machine, options);
    const host = this.#host ??= this.#newHost();
    const logic = fromCallback(({ receive }) => {
      receive((event) => {
        const { batch, reply } = event as unknown as Delivery;
        reply(host.receive(batch));
      });
    });
    const groups = [name, `${name}/${type.version}`]
      .map((hosted) => directoryTerm("hosts", hosted));
    const actor = this.#running.start(name, processLogic(logic), {
      restart: "permanent",
      typed: {},
      memberships: groups.map((group) => ({ scope: DIRECTORY_SCOPE, group })),
    });
    this.#hosting.set(actor, groups);
    host.add(name, type);
    const { directory } = this.#running.access;
    directory.watch("hosts", name, () => {
      this.#mailer.retryNow();
      this.#scan();
    });
    this.#scan();
  }

  /** Hands the durable actors over to other nodes. Returns undefined if there is nothing to wait for. */
  close(): Promise<void> | undefined {
    if (this.#host || this.#store.isOwn) this.#closed ??= this.#handOver();
    else this.#mailer.close();
    return this.#closed;
  }

  async #handOver(): Promise<void> {
    const clock = this.#clock;
    this.#isClosing = true;
    clock.clearTimeout(this.#scanning);
    const late = Promise.withResolvers<void>();
    const timer = clock.setTimeout(late.resolve, CLOSE_MS);
    const groups = this.#running.groups(DIRECTORY_SCOPE);
    for (const [actor, hosted] of this.#hosting) {
      for (const group of hosted) groups.leave(group, actor);
    }
    await Promise.race([this.#host?.close(), late.promise]);
    clock.clearTimeout(timer);
    this.#mailer.close();
    await this.#store.close();
  }

  #newHost(): DurableHost {
    const { settings } = this.#parts;
    const clock = this.#clock;
    const { registry, handles } = this.#running.access;
    return new DurableHost({
      node: registry.node,
      random: this.#parts.world.random,
      clock,
      store: this.#store.store,
      stateBytesMax: settings?.state_bytes_max ?? 0,
      references: handles.references,
      hostsOf: (id, version) =>
        this.#pidsOf(id, version).map(({ node }) => node),
      deliver: (node, batch) => this.#deliver(node, batch),
      durableIdOf: (target) => {
        if (!(target instanceof ActorReference)) return undefined;
        const { name, target: address } = target.handle;
        return "key" in address ? name : undefined;
      },
      post: (from, { to, n, event }, onDone) => {
        const message = { n, event, isRequest: false };
        const done = (outcome: MailFailure | Outcome) => {
          // This node is stopping. Another one sends the message again.
          if (outcome === "closed") return;
          reportDrop(to, JSON.parse(event).type, outcome, this.#handles);
          onDone();
        };
        this.#mailer.send({ from, to, message, timeoutMs: Infinity, done });
      },
      report: (...given) => this.#parts.publish(eventOf(...given)),
    });
  }

  /** Looks for actors that are due, now and regularly. */
  #scan(): void {
    const clock = this.#clock;
    if (this.#isClosing) return;
    clock.clearTimeout(this.#scanning);
    this.#scanning = clock.setTimeout(() => this.#scan(), SCAN_MS);
    if (this.#isScanning) return;
    this.#isScanning = true;
    this.#host!.scan().then(
      () => this.#hasStore = true,
      (error) => this.#storeFailed(error),
    ).finally(() => this.#isScanning = false);
  }

  /** Reports the first failure. The next search may succeed. */
  #storeFailed(error: unknown): void {
    if (!this.#hasStore || this.#isClosing) return;
    this.#hasStore = false;
    for (const { name } of this.#hosting.keys()) {
      this.#parts.publish(eventOf(name, { type: "store", error }));
    }
  }

  #pidsOf(id: string, version?: string): readonly Pid[] {
    const [type] = partsOf(id);
    const hosted = version === undefined ? type : `${type}/${version}`;
    return this.#running.access.directory.hosts(hosted);
  }

  async #deliver(node: string, batch: Batch): Promise<readonly Outcome[]> {
    const { registry, handles } = this.#running.access;
    if (node === registry.node && this.#host) {
      return await this.#host.receive(batch);
    }
    const pid = this.#pidsOf(batch.to).find((pid) => pid.node === node);
    if (!pid) throw new Error(`${node} no longer hosts ${batch.to}`);
    return await new ActorHandle(format(pid), pid, handles)
      .ask({ type: "deliver", batch } as EventObject);
  }
}
