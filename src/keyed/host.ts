/**
 * Runs this node's share of the keys of a type without a store. Its machine, `actors/keyed/host.ts`, shows its phase.
 *
 * @module
 */
import { fromCallback } from "xstate";
import type { Phase } from "../../actors/keyed/host.ts";
import type { LocalActor } from "../api/erlang.ts";
import { ErlangCalls, type KeyedEvent } from "../durable/erlang_calls.ts";
import type { ChildSpec } from "../otp/mod.ts";
import type { RunningActors } from "../processes/actors.ts";
import { processLogic } from "../processes/logic.ts";
import { hostsEntry, takersEntry } from "../protocol/keyed/entries.ts";
import { Hosts, SEARCH_MS } from "../protocol/keyed/hosts.ts";
import { Placement } from "../protocol/keyed/placement.ts";
import {
  DIRECTORY_SCOPE,
  directoryTerm,
} from "../protocol/messaging/directory.ts";
import type { KeyedRecipient, Refusal } from "../protocol/messaging/keyed.ts";
import { Atom, type Pid } from "../wire/etf/mod.ts";
import { Copies, type CopiesParts } from "./copies.ts";
import { Exchange, RETRY_MS, type Sync } from "./exchange.ts";
import type { KeyedType } from "./hosted_type.ts";
import { Moves } from "./moves.ts";
import { Rounds } from "./rounds.ts";

export interface HostParts extends CopiesParts {
  readonly running: RunningActors;
  readonly drainMs: number;
  /** Whether the node has no distribution. */
  readonly isAlone: boolean;
}

export class KeyedHost {
  readonly copies: Copies;
  readonly #node: string;
  readonly #parts: HostParts;
  readonly #hosts: Hosts;
  readonly #moves: Moves;
  readonly #exchange: Exchange;
  readonly #rounds: Rounds;
  /** Gives the host a pid for the directory, and receives the messages of other hosts. */
  readonly #receiver: LocalActor;
  #stage: "taking" | "stopping" | "closed" = "taking";
  #hasOpened = false;

  /** @throws {ActorError} If the name of the type is invalid, or in use. */
  constructor(type: KeyedType, parts: HostParts) {
    const { access, clock, counters, drainMs, isAlone } = this.#parts = parts;
    const node = this.#node = access.registry.node, { name } = type;
    this.#rounds = new Rounds(clock, () => this.#round());
    const copies = this.copies = new Copies(type, parts, {
      added: (copy) => {
        hosts.noteDouble(copy.id);
        this.#rounds.wake(copies.sweepAtMs - clock.nowMs());
      },
      removed: (copy) => {
        moves.forget(copy);
        if (copy.key === copies.type.singleton) this.#rounds.wake(0);
        else if (this.#stage === "stopping") this.#rounds.wake(0);
      },
    });
    const hosts = this.#hosts = new Hosts(
      node,
      clock.nowMs() + (isAlone ? 0 : SEARCH_MS),
      (id) => copies.get(id) !== undefined,
    );
    const moves = this.#moves = new Moves(node, copies, hosts, drainMs);
    this.#exchange = new Exchange({
      ...{ node, hosts, copies, moves, clock, counters },
      messaging: access.messaging,
      wake: (ms) => this.#rounds.wake(ms),
    });
    this.#receiver = this.#startReceiver(type);
    for (const entry of [hostsEntry(name), takersEntry(name)]) {
      access.directory.watch("hosts", entry, () => this.#look());
    }
    this.#look();
  }

  get phase(): Phase {
    if (this.#stage !== "taking") return this.isDone ? "left" : "leaving";
    if (!this.#hosts.isSettled) return "searching";
    if (!this.#hosts.isOpen) return "meeting";
    return this.#moves.isEmpty ? "serving" : "moving";
  }

  /** Whether it has been able to take keys. */
  get isReady(): boolean {
    return this.#hasOpened ||= this.#hosts.isOpen;
  }

  /** Whether it knows of no host that could take its keys, or give it some. */
  get isLast(): boolean {
    return this.#hosts.others.size === 0;
  }

  /** Whether it has stopped taking keys, has none left, and the others know that. */
  get isDone(): boolean {
    return this.#stage !== "taking" && this.copies.size === 0 &&
      this.#exchange.isDone;
  }

  /** Its place in the tree. */
  get child(): ChildSpec {
    return { id: this.copies.type.name, logic: this.#rounds.logic };
  }

  /** Finds the actor for a message, or starts it. */
  admit(id: string): KeyedRecipient | Refusal {
    const copy = this.copies.get(id);
    if (copy?.state.type === "running") {
      copy.idleSinceMs = undefined;
      return copy.state.recipient;
    }
    if (copy) return { code: "noproc", holder: this.holderOf(id) };
    if (this.#mayStart(id)) return this.copies.start(id);
    const holder = this.#hosts.holderOf(id);
    if (holder) this.#exchange.want(holder, id);
    return { code: "noproc", holder: holder?.node };
  }

  /** Finds the actor for a subscriber, if it runs here. */
  watch(id: string): KeyedRecipient | undefined {
    const copy = this.copies.get(id);
    if (copy) copy.idleSinceMs = undefined;
    return copy?.recipient;
  }

  /** Where a caller whose message was refused should try next. A key that works stays where it is. */
  holderOf(id: string): string | undefined {
    if (this.copies.get(id)?.recipient) return this.#node;
    return this.#hosts.holderOf(id)?.node;
  }

  /** Continues each key with another machine, as soon as it isn't working. */
  replace(type: KeyedType): void {
    this.copies.type = type;
    this.#moves.rescan();
    this.#rounds.wake(0);
  }

  /** Stops taking keys and messages, and begins to hand the keys over. */
  withdraw(): void {
    if (this.#stage !== "taking") return;
    this.#stage = "stopping";
    const { running, clock } = this.#parts, nowMs = clock.nowMs();
    for (const copy of this.copies.values()) copy.freeze(nowMs);
    running.groups(DIRECTORY_SCOPE).leave(
      directoryTerm("hosts", takersEntry(this.copies.type.name)),
      this.#receiver,
    );
    this.#look();
    this.#show();
  }

  close(): void {
    this.#stage = "closed";
    this.#rounds.stop();
    const { copies } = this, { drainMs } = this.#parts;
    const why = this.#hosts.placement.nodes.some((node) => node !== this.#node)
      ? `the node stopped, and ${copies.size} keys had not moved within drain_ms (${drainMs} ms)`
      : undefined;
    for (const copy of copies.values()) copies.abandon(copy, why);
  }

  #mayStart(id: string): boolean {
    return this.#stage === "taking" && this.#hosts.mayStart(id);
  }

  #startReceiver({ name, erlang: shapes }: KeyedType): LocalActor {
    const { running, handleOf, dropped } = this.#parts;
    const erlang = shapes &&
      new ErlangCalls(name, shapes, (key) => handleOf(name, key), dropped);
    const logic = fromCallback(({ receive }) => {
      receive((given) => {
        const event = given as (Sync | KeyedEvent) & {
          reply?(answer: unknown): void;
        };
        const { reply } = event;
        if (event.type === "erlang") return reply?.(erlang?.answer(event));
        const isHeard = event.type === "sync" && this.#stage !== "closed";
        reply?.(isHeard ? this.#exchange.received(event) : null);
      });
    });
    const receiver = running.start(name, processLogic(logic), {
      restart: "permanent",
      typed: { erlang },
      memberships: [hostsEntry(name), takersEntry(name)].map((entry) => ({
        scope: DIRECTORY_SCOPE,
        group: directoryTerm("hosts", entry),
      })),
    });
    if (erlang) running.groups().join(new Atom(name), receiver);
    return receiver;
  }

  /** Follows the directory. */
  #look(): void {
    const { access: { directory, registry }, clock } = this.#parts;
    const hosts = this.#hosts;
    if (this.#stage === "closed" || directory.isClosed) return;
    const { name } = this.copies.type, before = hosts.placement;
    const isOther = ({ node }: Pid): boolean => node !== this.#node;
    const taking = directory.hosts(takersEntry(name)).filter(isOther);
    const pids = new Map(
      [...directory.hosts(hostsEntry(name)).filter(isOther), ...taking]
        .map((pid) => [pid.node, pid]),
    );
    const takers = taking.map(({ node }) => node);
    if (this.#stage === "taking") takers.push(this.#node);
    const ownId = idOf(this.#receiver.pid);
    const ids = new Map(Array.from(pids, ([node, pid]) => [node, idOf(pid)]));
    const gone = hosts.see(ownId, ids, new Placement(takers));
    this.#exchange.see(ownId, pids);
    if (hosts.placement !== before) this.#moves.rescan();
    hosts.judge(clock.nowMs());
    this.#rounds.wake(0);
    for (const { node, status } of gone) {
      // One that has said nothing may have stopped cleanly just as this one came.
      if (status?.isDone !== false) continue;
      // A connected node has only restarted its receiver, or stops and reports its losses itself.
      if (registry.connections.isUp(node)) continue;
      this.copies.report(`${name}/*`, "lost", node);
    }
  }

  #round(): void {
    const nowMs = this.#parts.clock.nowMs(), { copies } = this;
    const judgeAtMs = this.#hosts.judge(nowMs);
    const hasMore = this.#moves.round(nowMs);
    copies.sweep(nowMs);
    const startAtMs = this.#startSingleton(nowMs);
    this.#exchange.tellAll(nowMs, this.#stage !== "taking" && !copies.size);
    this.#show();
    const atMs = Math.min(judgeAtMs, startAtMs, copies.sweepAtMs);
    const moveMs = hasMore ? 0 : this.#moves.isEmpty ? Infinity : RETRY_MS;
    this.#rounds.wake(Math.min(atMs - nowMs, moveMs));
  }

  /** Returns when it must be tried again, unless other hosts have a say. */
  #startSingleton(nowMs: number): number {
    const { copies } = this, { name, singleton } = copies.type;
    const id = `${name}/${singleton}`;
    if (singleton === undefined || copies.get(id)) return Infinity;
    if (!this.#mayStart(id)) return Infinity;
    const atMs = copies.resumesAtMs(id);
    if (atMs > nowMs) return atMs;
    copies.start(id);
    return Infinity;
  }

  #show(): void {
    this.#hasOpened ||= this.#hosts.isOpen;
    this.#rounds.show(this.phase);
  }
}

function idOf({ node, creation, id, serial }: Pid): string {
  return `${node} ${creation} ${id} ${serial}`;
}
