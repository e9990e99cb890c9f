/**
 * Messages whose actor has not been found yet.
 *
 * @module
 */
import type { Address } from "../distribution/route.ts";
import { pidKey } from "../distribution/numbering.ts";
import { Backlog } from "./backlog.ts";
import { firstDeadline } from "./deadlines.ts";
import type { Directory } from "./directory.ts";
import type { RequestFailure } from "./outcome.ts";
import type { NamedActor } from "./spawn_name.ts";

/** Any member of a group that isn't in `tried`. The chosen one is added to it. */
export interface AnyMember {
  readonly group: string;
  readonly tried: Set<string>;
  /** How often nodes have passed this job on. */
  readonly passes?: number;
}

/** An actor to look up. */
export type Wanted =
  /** By name, on any node. With `isPatient`, it also waits while several actors have the name. */
  | { readonly anywhere: string; readonly isPatient?: true }
  /** By name on one node. With `isDirect`, also if the directory doesn't list it, as after it has finished. */
  | NamedActor & { readonly isDirect?: true }
  | AnyMember;

/** A waiting message. */
export interface Waiting {
  readonly wanted: Wanted;
  readonly kind: "event" | "call";
  readonly deadlineMs: number;
  run(address: Address): void;
  /** `nodes` is given if the name is ambiguous. */
  fail(code: RequestFailure, nodes?: readonly string[]): void;
}

interface Queue {
  readonly items: Set<Waiting>;
  isFlushing: boolean;
  /** Stops watching the directory. */
  readonly unwatch: () => void;
}

/** Queues of messages, one for each name or group. A message waits only while no actor can take it, and the others leave in order. */
export class WaitingRoom {
  readonly #directory: Directory;
  readonly #mayBeOn: (wanted: NamedActor) => boolean;
  readonly #queues = new Map<string, Queue>();
  readonly #backlog: Backlog;
  #turns = 0;
  /** The name of this node, once it stops. Its running work can still call its actors, which others no longer find. */
  stoppingNode: string | undefined;

  /** `mayBeOn` returns whether messages for that name may go to that node. */
  constructor(
    directory: Directory,
    mayBeOn: (wanted: NamedActor) => boolean,
    backlog: Backlog = new Backlog(),
  ) {
    this.#backlog = backlog;
    this.#directory = directory;
    this.#mayBeOn = mayBeOn;
  }

  get dueMs(): number {
    return firstDeadline(this.#queues.values().flatMap(({ items }) => items));
  }

  /** The address for a message that needn't wait. Sends the earlier ones first that can leave too. */
  find(wanted: Wanted): Address | undefined {
    if ("isDirect" in wanted) return wanted;
    const queue = this.#queues.size > 0 && this.#queues.get(keyOf(wanted));
    if (queue && queue.isFlushing) return undefined;
    const found = this.#lookUp(wanted);
    if (!found || !("node" in found)) return undefined;
    if (queue) this.#flush(keyOf(wanted));
    return found;
  }

  add(item: Waiting): void {
    const { wanted } = item;
    const key = keyOf(wanted);
    const nodes = this.#namesakes(wanted);
    if (nodes && !("isPatient" in wanted)) return item.fail("ambiguous", nodes);
    if (!this.#backlog.add(key, item.kind)) return item.fail("busy");
    const known = this.#queues.get(key);
    if (known) return void known.items.add(item);
    const [kind, name] = "group" in wanted
      ? ["group", wanted.group] as const
      : ["name", "anywhere" in wanted ? wanted.anywhere : wanted.name] as const;
    const watches = [kind, `stopping_${kind}` as const].map((each) =>
      this.#directory.watch(each, name, () => this.#flush(key))
    );
    this.#queues.set(key, {
      items: new Set([item]),
      isFlushing: false,
      unwatch: () => watches.forEach((unwatch) => unwatch()),
    });
  }

  /** Removes a message whose sender has given up. */
  remove(item: Waiting): void {
    const key = keyOf(item.wanted);
    const queue = this.#queues.get(key);
    if (!queue) return;
    this.#take(key, queue, item);
    this.#tidy(key, queue);
  }

  /** Ends messages that have timed out. */
  sweep(nowMs: number): void {
    for (const item of this.#takeUntil(nowMs)) {
      const nodes = this.#namesakes(item.wanted);
      item.fail(nodes ? "ambiguous" : "noproc", nodes);
    }
  }

  /** Ends all messages. */
  close(): void {
    for (const item of this.#takeUntil(Infinity)) item.fail("closed");
  }

  /** Removes and yields the messages whose deadline is no later than `atMs`. */
  *#takeUntil(atMs: number): Generator<Waiting, void, void> {
    for (const [key, queue] of this.#queues) {
      const late = [...queue.items].filter((item) => item.deadlineMs <= atMs);
      for (const item of late) this.#take(key, queue, item);
      this.#tidy(key, queue);
      yield* late;
    }
  }

  /** The nodes, if several have an actor with the wanted name. */
  #namesakes(wanted: Wanted): readonly string[] | undefined {
    const found = "anywhere" in wanted ? this.#lookUp(wanted) : undefined;
    return Array.isArray(found) ? found : undefined;
  }

  /** The actor's address, or the nodes if several have an actor with that name. */
  #lookUp(wanted: Wanted): Address | readonly string[] | undefined {
    const node = this.stoppingNode;
    if ("anywhere" in wanted) {
      const name = wanted.anywhere;
      return node && this.#directory.stopping("name", name, node).length > 0
        ? { name, node }
        : this.#directory.owner(name);
    }
    if ("group" in wanted) {
      const { group, tried } = wanted;
      const members = this.#directory.group(group);
      // A member that has left can return when its node is connected again.
      for (const key of tried) if (!members.has(key)) tried.delete(key);
      const pid = members.next((key) => !tried.has(key));
      if (pid) tried.add(pidKey(pid));
      if (pid || !node) return pid;
      const own = this.#directory.stopping("group", group, node);
      return own[this.#turns++ % own.length];
    }
    return this.#mayBeOn(wanted) ? wanted : undefined;
  }

  /** Sends the waiting messages that an actor can take. */
  #flush(key: string): void {
    const queue = this.#queues.get(key);
    if (!queue) return;
    const wasFlushing = queue.isFlushing;
    queue.isFlushing = true;
    try {
      // `run` and `fail` may add or remove items, and change the directory.
      for (const item of queue.items) {
        const found = this.#lookUp(item.wanted);
        if (!found || !("node" in found) && "isPatient" in item.wanted) {
          continue;
        }
        this.#take(key, queue, item);
        if ("node" in found) item.run(found);
        else item.fail("ambiguous", found);
      }
    } finally {
      queue.isFlushing = wasFlushing;
    }
    this.#tidy(key, queue);
  }

  #take(key: string, queue: Queue, item: Waiting): void {
    if (queue.items.delete(item)) this.#backlog.remove(key, item.kind);
  }

  #tidy(key: string, queue: Queue): void {
    if (queue.items.size > 0 || this.#queues.get(key) !== queue) return;
    queue.unwatch();
    this.#queues.delete(key);
  }
}

/** The key of the queue for `wanted`, which also names it in messages to people. */
export function keyOf(wanted: Wanted): string {
  if ("anywhere" in wanted) return wanted.anywhere;
  if ("group" in wanted) return `group ${wanted.group}`;
  return `${wanted.name} on ${wanted.node}`;
}
