/**
 * The work and actions that watch the actors of a family through references.
 *
 * They outlive the family: a step that is undone replaces it with one that is restored from the store. So what they
 * subscribe to is an actor's number, and they are notified of a step only once it is stored.
 *
 * @module
 */
import type { Observer, Subscription } from "xstate";
import { type Family, numberOf } from "./family.ts";
import type { AnyEvent, Ref, Snapshot } from "../xstate/private_types.ts";
import { showSnapshots } from "../xstate/first_snapshot.ts";
import { replaceLookup } from "../xstate/system_hooks.ts";
import { isRunning } from "../xstate/system.ts";
import type { Listener } from "../xstate/runner.ts";

/** Runs an effect once the current step is stored. */
type Later = (effect: () => void) => void;

export class Audience {
  /** By the number of an actor. Each set has one observer in the latest family. */
  #listeners: Map<number, Set<Listener>> | undefined;
  #family: Family | undefined;
  #later!: Later;

  /** From now on, all references show the actors of this family. */
  moveTo(family: Family, later: Later): void {
    const former = this.#family;
    this.#family = family;
    this.#later = later;
    if (!former) return;
    for (const ref of former.members.values()) {
      showSnapshots(ref, () => this.current(ref)._snapshot);
    }
    const system = former.members.get(0)?.system;
    if (system) {
      replaceLookup(system, (id) => this.#family!.root.system.get(id));
    }
    if (!this.#listeners) return;
    for (const number of this.#listeners.keys()) {
      const ref = family.members.get(number);
      if (ref) this.#observe(ref);
      else this.#listeners.delete(number);
    }
  }

  /** Returns the actor of the latest family for one of any. */
  current(ref: Ref): Ref {
    return this.#family!.current(ref);
  }

  /** Returns undefined if the actor has ended. */
  add(given: Ref, listener: Listener): Subscription | undefined {
    const ref = this.current(given), number = numberOf(ref);
    if (!isRunning(ref)) return undefined;
    this.#listeners ??= new Map();
    if (!this.#listeners.has(number)) {
      this.#listeners.set(number, new Set());
      this.#observe(ref);
    }
    const listeners = this.#listeners.get(number)!.add(listener);
    return { unsubscribe: () => void listeners.delete(listener) };
  }

  /** Passes on what an actor emits. `later` decides when. */
  emit(ref: Ref, event: AnyEvent, later: Later): void {
    this.#notify(ref, later, (listener) => listener.emitted?.(event));
  }

  #observe(ref: Ref): void {
    const later = this.#later;
    const end = (notify: (listener: Listener) => void): void => {
      this.#notify(ref, later, notify);
      later(() => this.#listeners?.delete(numberOf(ref)));
    };
    const observer: Required<Observer<Snapshot>> = {
      next: (snapshot) => this.#notify(ref, later, (it) => it.next?.(snapshot)),
      error: (error) => end((it) => it.error?.(error)),
      complete: () => end((it) => it.complete?.()),
    };
    if (isRunning(ref)) return void ref.observers.add(observer);
    // The step that ended it was stored, but the store's answer got lost.
    const { status, error } = ref._snapshot;
    if (status === "error") return observer.error(error);
    observer.next(ref._snapshot);
    observer.complete();
  }

  #notify(ref: Ref, later: Later, notify: (listener: Listener) => void): void {
    const listeners = this.#listeners?.get(numberOf(ref));
    for (const listener of [...listeners ?? []]) {
      later(() => listeners!.has(listener) && notify(listener));
    }
  }
}
