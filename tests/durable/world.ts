/**
 * Durable actors on simulated nodes: the production code below `startNode`, with a virtual clock and a shared store.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { AnyActorRef, AnyStateMachine } from "xstate";
import type { HostedType } from "../../src/durable/actor/hosted_type.ts";
import type { Links } from "../../src/durable/cluster/links.ts";
import { Router } from "../../src/durable/caller/router.ts";
import { Replica } from "../../src/durable/replica.ts";
import { durableChild } from "../../src/durable/tree.ts";
import { startTree } from "../../src/otp/mod.ts";
import type { DurableHost } from "../../src/durable/host/host.ts";
import { MemoryStore } from "../../src/durable/store/memory/memory_store.ts";
import { versionOf } from "../../src/statecharts/machine_version.ts";
import { Sender } from "../../src/durable/caller/sender.ts";
import {
  type Batch,
  type Message,
  type Outcome,
  valueOf,
} from "../../src/durable/format/message.ts";
import type { DurableStore } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";
import { SeededRandom, VirtualClock } from "../../src/sim/mod.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import {
  copyPlain,
  encodeValue,
  type References,
} from "../../src/wire/values/encode.ts";
import type { SentEvent } from "../../src/durable/format/message.ts";
import { mortalStore } from "../support/store_link.ts";
import { checkTransition, failTest } from "./activation_chart.ts";
import { hostContext } from "../../src/ports/async_context.ts";

export { intercepted, mortalStore } from "../support/store_link.ts";

export interface Event {
  readonly type: string;
  readonly [key: string]: unknown;
}

/** A reference to a durable actor, for `sendTo`. */
export class Ref {
  readonly sessionId = "";
  readonly durableId: string;

  constructor(id: string) {
    this.durableId = id;
  }

  send() {
    assert.fail("it must go through the outbox");
  }

  static to(id: string): AnyActorRef {
    return new Ref(id) as unknown as AnyActorRef;
  }
}

const references: References = {
  write: (value) => value instanceof Ref ? value.durableId : undefined,
  read: (id) => new Ref(id as string),
};

export interface View {
  readonly status: string;
  readonly value: unknown;
  // deno-lint-ignore no-explicit-any -- each test has its own machine
  readonly context: any;
  readonly output: unknown;
}

export type TypeOptions = Omit<
  HostedType,
  "machine" | "version" | "asyncContext"
>;

export interface NodeOptions {
  readonly name: string;
  readonly store: DurableStore;
  readonly clock: Clock;
  readonly machines: readonly AnyStateMachine[];
  readonly options?: TypeOptions;
  /** Unique to this start of the node. */
  readonly process: string;
  /** The other nodes that it is connected to. */
  readonly peers: () => readonly TestNode[];
  readonly deliver: (
    node: TestNode,
    batch: Batch,
  ) => Promise<readonly Outcome[]>;
  readonly report?: (text: string) => void;
}

/** A node that hosts machines under their ids. */
export class TestNode {
  readonly host: DurableHost;
  readonly sender: Sender;
  readonly replica: Replica;
  readonly name: string;
  readonly process: string;
  /** The types of its events. */
  readonly published: string[] = [];
  #n = 0;

  constructor(given: NodeOptions) {
    const { process, store, clock, machines, options, peers, deliver, report } =
      given;
    const node = this.name = `${given.name}@test`;
    this.process = process;
    const all = () => [...new Set([this, ...peers()])];
    const hosting = (type: string, version?: string) =>
      all().filter(({ host }) =>
        host.types.has(type) &&
        [undefined, host.types.get(type)!.version].includes(version)
      );
    const links: Links = {
      node,
      hostsOf: (type, version) =>
        hosting(type, version).map(({ name }) => name),
      takersOf: (type) =>
        hosting(type).filter(({ host }) => host.isTaking).map(({ name }) =>
          name
        ),
      offer: () => {},
      nodeOf: (process) => all().find((peer) => peer.process === process)?.name,
      hasEnded: () => Promise.resolve(false),
      deliver: (to, batch) =>
        deliver(all().find(({ name }) => name === to)!, batch),
    };
    const router = new Router(links, () => this.replica);
    this.sender = new Sender(clock, router);
    this.replica = new Replica({
      process,
      store,
      leaseMs: 5_000,
      links,
      router,
      sender: this.sender,
      open: () => Promise.resolve(),
      publish: ({ type }) => void this.published.push(type),
      services: {
        node,
        clock,
        random: new SeededRandom(process),
        references,
        stateBytesMax: 20_000,
        durableIdOf: (target) =>
          target instanceof Ref ? target.durableId : undefined,
        dropped: () => {},
        transitioned: checkTransition,
        invariantBroken: failTest,
        report: (id, { type, error }) => report?.(`${type} ${id}: ${error}`),
      },
    });
    this.host = this.replica.host;
    for (const machine of machines) {
      this.replica.add(machine.id, {
        ...options,
        machine,
        version: versionOf(machine),
        asyncContext: hostContext(),
      });
    }
    startTree(durableChild(this.replica).logic, { clock });
  }

  /** Resolves to the reply or the snapshot after the event. */
  ask(to: string, event: Event, id?: string): Promise<unknown> {
    return this.#send(to, {
      event: copyPlain(event) as SentEvent | undefined ?? encodeValue(event),
      isRequest: true,
      ...(id !== undefined && { id }),
    });
  }

  snapshot(to: string): Promise<View> {
    return this.#send(to, { control: "snapshot" }) as Promise<View>;
  }

  retry(to: string): Promise<unknown> {
    return this.#send(to, { control: "retry" });
  }

  /** Resolves to the answer to any message. */
  call(to: string, content: DistributiveOmit<Message, "n">): Promise<unknown> {
    return this.#send(to, content);
  }

  delete(to: string): Promise<unknown> {
    return this.#send(to, { control: "delete" });
  }

  #send(to: string, content: DistributiveOmit<Message, "n">): Promise<unknown> {
    const message = { n: ++this.#n, ...content } as Message;
    return new Promise((resolve, reject) => {
      const done = (outcome: Outcome | string) => {
        if (typeof outcome === "string") return reject(new Error(outcome));
        if (outcome.type === "done") return resolve(undefined);
        if (outcome.type !== "failure") {
          return resolve(valueOf(outcome, references));
        }
        const error = decodeValue(outcome.error, references);
        const { code } = outcome;
        reject(code === "error" ? error : new Error(`${code}: ${error}`));
      };
      const from = this.process;
      this.sender.send({ from, to, message, timeoutMs: 15_000, done });
    });
  }
}

type DistributiveOmit<T, Key extends PropertyKey> = T extends unknown
  ? Omit<T, Key>
  : never;

/** The clock of a node. After a crash, its timers don't fire. */
export function mortalClock(clock: Clock, isUp: () => boolean): Clock {
  return {
    nowMs: () => clock.nowMs(),
    wallMs: (atMs) => clock.wallMs(atMs),
    clearTimeout: (timer) => clock.clearTimeout(timer),
    setTimeout: (fire, ms) => clock.setTimeout(() => isUp() && fire(), ms),
  };
}

/** A store with only the required methods. */
export function minimalStore(store: DurableStore): DurableStore {
  return {
    open: () => store.open(),
    load: (id) => store.load(id),
    append: (batch) => store.append(batch),
    due: (...given) => store.due(...given),
    list: (query) => store.list(query),
    counts: (type) => store.counts(type),
    history: (...given) => store.history(...given),
    done: (...given) => store.done(...given),
    takeLease: (...given) => store.takeLease(...given),
    renewLease: (...given) => store.renewLease(...given),
    endLease: (...given) => store.endLease(...given),
    findFree: (page) => store.findFree(page),
    readHeads: (ids) => store.readHeads(ids),
    readReceipts: (...given) => store.readReceipts(...given),
    readInboxes: (...given) => store.readInboxes(...given),
    postponeInboxes: (...given) => store.postponeInboxes(...given),
    relayLetters: (...given) => store.relayLetters(...given),
    pollNews: (query) => store.pollNews(query),
    removeExpired: (...given) => store.removeExpired(...given),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

/** Nodes that see each other at once, share a store, and never lose a message. */
export class World {
  readonly clock = new VirtualClock();
  readonly store = new MemoryStore();
  readonly reports: string[] = [];
  readonly #nodes = new Map<string, TestNode>();

  start(
    name: string,
    machines: readonly AnyStateMachine[],
    options?: TypeOptions,
  ): TestNode {
    let isUp = true;
    const node = new TestNode({
      name,
      machines,
      ...(options && { options }),
      store: mortalStore(this.store, () => isUp),
      clock: mortalClock(this.clock, () => isUp),
      process: `${name}${this.#crashes.size}`,
      peers: () => [...this.#nodes.values()],
      deliver: (to, batch) => to.host.receive(batch),
      report: (text) => this.reports.push(text),
    });
    this.#nodes.set(name, node);
    this.#crashes.set(node, () => isUp = false);
    return node;
  }

  readonly #crashes = new Map<TestNode, () => void>();

  /** Ends a node as `kill -9` does, but without the wait for its lease. */
  crash(node: TestNode): void {
    this.#crashes.get(node)!();
    void this.store.endLease(node.replica.lease.id);
    for (const [name, other] of this.#nodes) {
      if (other === node) this.#nodes.delete(name);
      else other.replica.linksChanged();
    }
  }

  pass(ms: number): Promise<void> {
    return this.clock.advanceAsync(ms);
  }

  settle<Value>(work: Promise<Value>): Promise<Value> {
    return this.clock.settle(work);
  }
}
