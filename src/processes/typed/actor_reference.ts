/**
 * References to actors on any node, for XState's `sendTo`, contexts and events.
 *
 * @module
 */
import type { EventObject, Observer, Snapshot } from "xstate";
import type { Target } from "../../protocol/messaging/messaging_host.ts";
import type { References } from "../../wire/values/encode.ts";
import { Attached } from "../../xstate/attached.ts";
import { acceptCopies } from "../../xstate/per_process.ts";
import { SendTarget } from "../../xstate/accessors.ts";

/** Type and key of a durable actor. */
export interface DurableTarget {
  readonly type: string;
  readonly key: string;
}

/** By the system of a durable actor. A durable child doesn't share the references of its node. */
export const ownReferences: Attached<References> = new Attached();

type State = Snapshot<unknown>;

/** The handle behind a reference. */
interface Handle {
  readonly name: string;
  readonly target: Target | DurableTarget;
  send(event: EventObject): boolean;
  follow(observer: Observer<State>, onlyEnd: boolean): { unsubscribe(): void };
}

/** The part of XState's `ActorRef` that other actors use. */
export class ActorReference extends SendTarget {
  readonly handle: Handle;
  readonly id: string;
  readonly sessionId: string;
  #last: State | undefined;

  /** False for a reference from `refTo`: only the node of the machine that uses it can deliver its events. */
  readonly hasNode: boolean;

  constructor(handle: Handle, hasNode = true) {
    super();
    this.hasNode = hasNode;
    this.handle = handle;
    this.id = this.sessionId = handle.name;
  }

  static {
    acceptCopies(this, "ActorReference");
  }

  send(event: EventObject): void {
    this.handle.send(event);
  }

  /** XState's `toPromise` has no `next`. It waits for `complete`, and then reads the output from `getSnapshot`. */
  subscribe(
    given: Observer<State> | ((snapshot: State) => void),
  ): { unsubscribe(): void } {
    const observer: Observer<State> = typeof given === "function"
      ? { next: given }
      : given;
    let last: State | undefined;
    return this.handle.follow({
      next: (snapshot) => {
        last = snapshot;
        return observer.next?.(snapshot);
      },
      error: observer.error?.bind(observer),
      complete: () => {
        if (last?.status === "error") {
          if (!observer.error) throw last.error;
          return observer.error(last.error);
        }
        this.#last = last;
        try {
          return observer.complete?.();
        } finally {
          // Another actor may get this name or key.
          this.#last = undefined;
        }
      },
    }, !observer.next);
  }

  /** Assumes that the actor runs, since asking it would take time. Only `complete` of a subscriber sees its end. */
  getSnapshot(): unknown {
    return this.#last ??
      { status: "active", output: undefined, error: undefined };
  }
}

/** Gives a reference from `refTo` the node of these references. Returns any other target as it is. */
export function boundTo(references: References, target: object): object {
  return target instanceof ActorReference && !target.hasNode
    ? references.read(references.write(target)) as object
    : target;
}

/** Returns `read`, such that it gives the same object for an address as long as anybody has that. */
export function sameEachTime(read: References["read"]): References["read"] {
  const known = new Map<string, WeakRef<object>>();
  const freed = new FinalizationRegistry((key: string) => {
    if (!known.get(key)?.deref()) known.delete(key);
  });
  return (address) => {
    const key = JSON.stringify(address), same = known.get(key)?.deref();
    if (same) return same;
    const ref = read(address);
    if (!(ref instanceof ActorReference)) return ref;
    known.set(key, new WeakRef(ref));
    freed.register(ref, key);
    return ref;
  };
}
