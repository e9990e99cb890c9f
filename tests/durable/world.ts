/**
 * Durable actors on simulated nodes: the production code below `startNode`, with a virtual clock and a shared store.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { AnyActorRef, AnyStateMachine } from "xstate";
import type { HostedType } from "../../src/durable/machine/hosted_type.ts";
import { DurableHost } from "../../src/durable/host/host.ts";
import { MemoryStore } from "../../src/durable/store/memory_store.ts";
import { versionOf } from "../../src/durable/machine/machine_version.ts";
import { Mailer } from "../../src/durable/client/mail.ts";
import {
  type Batch,
  type Message,
  type Outcome,
  partsOf,
  valueOf,
} from "../../src/durable/record/message.ts";
import type { Append, DurableStore } from "../../src/ports/store.ts";
import type { Clock } from "../../src/ports/world.ts";
import { SeededRandom, VirtualClock } from "../../src/sim/mod.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import {
  copyPlain,
  encodeValue,
  type References,
} from "../../src/wire/values/encode.ts";
import type { SentEvent } from "../../src/durable/record/message.ts";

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

type TypeOptions = Omit<HostedType, "machine" | "version">;

export interface NodeOptions {
  readonly name: string;
  readonly store: DurableStore;
  readonly clock: Clock;
  readonly machines: readonly AnyStateMachine[];
  readonly options?: TypeOptions;
  /** Connected nodes that host the type of an actor, or this version of it. */
  readonly nodes: (id: string, version?: string) => readonly string[];
  readonly deliver: (node: string, batch: Batch) => Promise<readonly Outcome[]>;
  readonly report?: (text: string) => void;
}

/** A node that hosts machines under their ids. */
export class TestNode {
  readonly host: DurableHost;
  readonly mailer: Mailer;
  /** Versions of the machines, by type. */
  readonly versions = new Map<string, string>();
  readonly #name: string;
  #n = 0;
  static #started = 0;

  constructor(
    { name, store, clock, machines, options, nodes, deliver, report }:
      NodeOptions,
  ) {
    this.#name = `${name}:${++TestNode.#started}`;
    const deliverTo = (node: string, batch: Batch) =>
      node === name ? this.host.receive(batch) : deliver(node, batch);
    this.mailer = new Mailer({
      clock,
      hostsOf: nodes,
      deliver: deliverTo,
    });
    this.host = new DurableHost({
      node: name,
      random: new SeededRandom(this.#name),
      clock,
      store,
      references,
      stateBytesMax: 20_000,
      hostsOf: nodes,
      deliver: deliverTo,
      durableIdOf: (target) =>
        target instanceof Ref ? target.durableId : undefined,
      post: (from, { to, n, event }, done) => {
        const message = { n, event, isRequest: false };
        this.mailer.send({ from, to, message, timeoutMs: Infinity, done });
      },
      report: (id, { type, error }) => report?.(`${type} ${id}: ${error}`),
    });
    for (const machine of machines) {
      const version = versionOf(machine);
      this.versions.set(machine.id, version);
      this.host.add(machine.id, { ...options, machine, version });
    }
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
      const from = this.#name;
      this.mailer.send({ from, to, message, timeoutMs: 15_000, done });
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

/** A node's connection to the store. After a crash, nothing gets in or out. */
export function mortalStore(
  store: DurableStore,
  isUp: () => boolean,
): DurableStore {
  const call = async <Value>(work: () => Promise<Value>): Promise<Value> => {
    const never = new Promise<never>(() => {});
    if (!isUp()) return await never;
    try {
      return await work();
    } finally {
      if (!isUp()) await never;
    }
  };
  return Object.assign(Object.create(store) as DurableStore, {
    load: (id: string) => call(() => store.load(id)),
    append: (batch: readonly Append[]) => call(() => store.append(batch)),
    due: (beforeMs: number, limit: number) =>
      call(() => store.due(beforeMs, limit)),
    done: (type: string, beforeMs: number, limit: number) =>
      call(() => store.done(type, beforeMs, limit)),
  });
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
      nodes: (id, version) =>
        [...this.#nodes].filter(([, { versions }]) => {
          const hosted = versions.get(partsOf(id)[0]);
          return hosted !== undefined && (version ?? hosted) === hosted;
        }).map(([name]) => name),
      deliver: (to, batch) => this.#nodes.get(to)!.host.receive(batch),
      report: (text) => this.reports.push(text),
    });
    this.#nodes.set(name, node);
    this.#crashes.set(node, () => isUp = false);
    return node;
  }

  readonly #crashes = new Map<TestNode, () => void>();

  /** Ends a node as `kill -9` does. */
  crash(node: TestNode): void {
    this.#crashes.get(node)!();
    for (const [name, other] of this.#nodes) {
      if (other === node) this.#nodes.delete(name);
    }
  }

  /** All nodes look for actors that are due, and time passes. */
  async pass(ms: number): Promise<void> {
    const endMs = this.clock.nowMs() + ms;
    while (this.clock.nowMs() < endMs) {
      for (const { host } of this.#nodes.values()) void host.scan();
      const stepMs = Math.min(2_000, endMs - this.clock.nowMs());
      await this.clock.advanceAsync(stepMs);
    }
  }

  settle<Value>(work: Promise<Value>): Promise<Value> {
    return this.clock.settle(work);
  }
}
