/**
 * Tells live lists which actors may have changed. The lists are in `host/live_lists.ts`, which only `fromList` imports, so
 * that other programs don't bundle it.
 *
 * @module
 */
import { typeNameOf } from "../format/message.ts";

export interface ChangeListener {
  /** `isSettled` is false after a write that has failed, since that may still take effect. */
  check(ids: readonly string[], isSettled: boolean): void;
  /** Any actor of the type may have changed. */
  reload(): void;
  /** `poll` resolves once it has reported the changes of other replicas. */
  awaitPoll(poll: Promise<unknown>): void;
}

export class Changes {
  /** By the type of actors. */
  readonly listeners: Map<string, ChangeListener> = new Map();
  /** The latest one. */
  poll: Promise<unknown> = Promise.resolve();

  awaitPoll<Result>(poll: Promise<Result>): Promise<Result> {
    for (const listener of this.listeners.values()) listener.awaitPoll(poll);
    return this.poll = poll;
  }

  check(ids: readonly string[], isSettled = true): void {
    for (const [type, listener] of this.listeners) {
      const own = ids.filter((id) => typeNameOf(id) === type);
      if (own.length > 0) listener.check(own, isSettled);
    }
  }

  /** Changes may have been missed or undone, or rows now read differently: those of this type, or else of all. */
  reload(type?: string): void {
    for (const [name, listener] of this.listeners) {
      if (name === (type ?? name)) listener.reload();
    }
  }
}
