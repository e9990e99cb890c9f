/**
 * Changes of a part that owns sockets: an overlay, a topology, the distribution's listener or the HTTP server.
 *
 * They run one at a time, and so does starting the part. So no change replaces a socket that another one waits for.
 * When the part ends, pending and later changes are rejected.
 *
 * @module
 */
import { Mutex } from "./general/mutex.ts";

/** A socket was bound, or refused if there is a reason. */
export interface SocketReport {
  /** A code such as `address_in_use`. */
  readonly reason?: string;
  readonly message?: string;
}

export interface SocketRefusal {
  readonly socket: string;
  /** A code such as `address_in_use`. */
  readonly reason: string;
  readonly message: string;
}

/** Refusals that retrying doesn't fix: someone has to change the settings or the host. */
const finalReasons: ReadonlySet<string> = new Set([
  "address_in_use",
  "address_unavailable",
  "permission_denied",
  "certificate_refused",
  "name_taken",
]);

export function isFinal(reason: string): boolean {
  return finalReasons.has(reason);
}

/** A replacement of settings. */
interface Exchange<Settings> {
  readonly before: Settings;
  readonly after: Settings;
  /** Makes settings the current ones. */
  readonly apply: (settings: Settings) => void;
  /** Opens sockets for the current settings; settles as `bound` does. */
  readonly rebind: () => Promise<void>;
}

interface Wait {
  readonly sockets: Set<string>;
  readonly errorOf: (refusal: SocketRefusal) => Error;
  readonly resolve: () => void;
  readonly reject: (error: unknown) => void;
}

export class SocketChanges {
  readonly #mutex = new Mutex();
  readonly #waits = new Set<Wait>();
  readonly #isRejected: (reason: string) => boolean;
  #ended: Error | undefined;

  /** @param isRejected Whether a refusal makes a change fail. After others, the socket retries on its own. */
  constructor(isRejected = isFinal) {
    this.#isRejected = isRejected;
  }

  get hasEnded(): boolean {
    return this.#ended !== undefined;
  }

  /** Runs a change after all earlier ones. Rejects if the part has ended by then. */
  run<T>(change: () => Promise<T>): Promise<T> {
    return this.#mutex.take(() =>
      this.#ended ? Promise.reject(this.#ended) : change()
    );
  }

  /**
   * Opens sockets, and waits until each is bound, or refused and retrying. Call it within `run`.
   *
   * @throws The error from `errorOf`, if a refusal makes the change fail.
   */
  bound(
    sockets: readonly string[],
    errorOf: (refusal: SocketRefusal) => Error,
    open: () => void,
  ): Promise<void> {
    if (this.#ended) return Promise.reject(this.#ended);
    return new Promise((resolve, reject) => {
      const wait = { sockets: new Set(sockets), errorOf, resolve, reject };
      this.#waits.add(wait);
      try {
        open();
        if (sockets.length === 0) this.#settle(wait);
      } catch (error) {
        this.#settle(wait, error);
      }
    });
  }

  /** Replaces settings. If their sockets are refused, restores the old ones. Call it within `run`. */
  async exchange<Settings>(
    { before, after, apply, rebind }: Exchange<Settings>,
  ): Promise<void> {
    apply(after);
    try {
      await rebind();
    } catch (error) {
      if (!this.hasEnded) {
        apply(before);
        // If the old address is refused, too, its socket retries on its own.
        await rebind().catch(() => {});
      }
      throw error;
    }
  }

  report(socket: string, { reason, message = "" }: SocketReport): void {
    for (const wait of [...this.#waits]) {
      if (!wait.sockets.delete(socket)) continue;
      if (reason !== undefined && this.#isRejected(reason)) {
        this.#settle(wait, wait.errorOf({ socket, reason, message }));
      }
      if (wait.sockets.size === 0) this.#settle(wait);
    }
  }

  /** Rejects pending and later changes. */
  end(error: Error): void {
    this.#ended ??= error;
    for (const wait of [...this.#waits]) this.#settle(wait, this.#ended);
  }

  #settle(wait: Wait, error?: unknown): void {
    this.#waits.delete(wait);
    if (error === undefined) wait.resolve();
    else wait.reject(error);
  }
}
