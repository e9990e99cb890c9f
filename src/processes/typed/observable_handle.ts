/**
 * What the handles of ordinary and of durable actors share: `subscribe`, `waitFor` and `ref`.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- src/api/actors.ts has the types
import type { EventObject, Observer } from "xstate";
import { ActorError } from "../../api/actor_error.ts";
import type { Actor, AskOptions } from "../../api/actors.ts";
import type { Target } from "../../protocol/messaging/messaging_host.ts";
import { ActorReference, type DurableTarget } from "./actor_reference.ts";

interface Parts {
  readonly nowMs: () => number;
  /** Receives errors thrown by observers. */
  readonly listenerFailed: (error: unknown) => void;
}

export abstract class ObservableHandle<To extends Target | DurableTarget>
  implements Pick<Actor<any, any>, "name" | "ref" | "subscribe" | "waitFor"> {
  readonly name: string;
  readonly target: To;
  readonly #parts: Parts;
  readonly #askMs: number;

  /** `askMs` is the default time limit. */
  constructor(name: string, target: To, parts: Parts, askMs: number) {
    this.name = name;
    this.target = target;
    this.#parts = parts;
    this.#askMs = askMs;
  }

  abstract send(event: EventObject): boolean;

  /**
   * Yields the snapshot now and after each change, until the actor has finished or that time is reached. With `onlyEnd`,
   * it may skip all but the last, and doesn't wait for a restart.
   */
  protected abstract snapshots(
    endMs: number,
    signal?: AbortSignal,
    onlyEnd?: boolean,
  ): AsyncGenerator<any, void, void>;

  get ref(): any {
    return new ActorReference(this);
  }

  subscribe(
    observer: ((snapshot: any) => void) | Partial<Observer<any>>,
  ): { unsubscribe(): void } {
    return this.follow(observer, false);
  }

  /** Subscribes to {@linkcode snapshots}. */
  follow(
    observer: ((snapshot: any) => void) | Partial<Observer<any>>,
    onlyEnd: boolean,
  ): { unsubscribe(): void } {
    const { next, error, complete } = typeof observer === "function"
      ? { next: observer, error: undefined, complete: undefined }
      : observer;
    const stop = new AbortController();
    const notify = (call: () => void) => {
      if (stop.signal.aborted) return;
      try {
        call();
      } catch (thrown) {
        this.#parts.listenerFailed(thrown);
      }
    };
    const follow = async () => {
      for await (
        const snapshot of this.snapshots(Infinity, stop.signal, onlyEnd)
      ) {
        notify(() => next?.(snapshot));
      }
    };
    follow().then(
      () => notify(() => complete?.()),
      (thrown) => notify(() => error?.(thrown)),
    );
    return { unsubscribe: () => stop.abort() };
  }

  async waitFor(
    predicate: (snapshot: any) => boolean,
    { timeoutMs = this.#askMs, signal }: AskOptions = {},
  ): Promise<any> {
    const endMs = this.#parts.nowMs() + timeoutMs;
    for await (const snapshot of this.snapshots(endMs, signal)) {
      if (predicate(snapshot)) return snapshot;
      if (snapshot.status === "active") continue;
      const message =
        `${this.name} finished without reaching the expected state`;
      throw new ActorError(message, "exit");
    }
    const message =
      `${this.name} did not reach the expected state within ${timeoutMs} ms`;
    throw new ActorError(message, "timeout");
  }
}
