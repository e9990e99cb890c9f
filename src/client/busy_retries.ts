/**
 * Retries the asks of one client that one actor has refused as `busy`. The actor hasn't processed them, so each retry is a
 * new event. Three rules decide whether there is one:
 *
 * - It follows a pause, which doubles each time.
 * - It begins in the first half of the call's timeout. A later one could turn a clear `busy` into an uncertain `timeout`.
 * - It never runs behind a later event. A refused ask holds up no other, since that may be what ends the wait. So it is
 *   retried only together with all events that have followed it, if those were refused too.
 *
 * @module
 */
import { ClientError, OtherUser } from "./error.ts";
import { DELAY_MS_MAX } from "./limits.ts";
import type { AfterBusy } from "./page_event.ts";
import { TIMEOUT_MS } from "./platform.ts";
import type { Transport } from "./transport.ts";
import type { WaitOptions } from "./types.ts";

/** Takes whether a refused ask is tried again. */
type Resume = (retries: boolean) => void;

export class BusyRetries {
  readonly #transport: Transport;
  /** The refused asks, by the number of their latest attempt. They share one pause, so that they leave in their order. */
  readonly #paused = new Map<number, Resume>();
  /** The number of the latest attempt at any event. */
  #last = 0;
  #timer: unknown;
  #pauseEndsAtMs = 0;

  constructor(transport: Transport) {
    this.#transport = transport;
  }

  /** Notes an event that is never retried here. */
  sent(): void {
    this.#last++;
  }

  /** Makes the first attempt at once. */
  ask<Answer>(
    { timeoutMs = TIMEOUT_MS, signal }: WaitOptions,
    attempt: (afterBusy?: AfterBusy) => Promise<Answer>,
  ): Promise<Answer> {
    const transport = this.#transport, { login, platform } = transport;
    const { clock } = platform, startMs = clock.nowMs();
    let refusals = 0;
    const begin = async (afterBusy?: AfterBusy): Promise<Answer> => {
      const n = ++this.#last;
      try {
        return await attempt(afterBusy);
      } catch (busy) {
        const isBusy = busy instanceof ClientError && busy.code === "busy";
        if (!isBusy || !this.#pauses(++refusals, startMs + timeoutMs / 2)) {
          throw busy;
        }
        const { user } = transport;
        let retry: Promise<Answer> | undefined;
        await this.#pause(n, signal, (retries) => {
          if (!retries || login !== transport.login) return;
          retry = begin({ waitedMs: clock.nowMs() - startMs, user });
        });
        if (!retry) throw busy;
        return await retry.catch((error) => {
          throw error instanceof OtherUser && !error.isUncertain ? busy : error;
        });
      }
    };
    return begin();
  }

  /** Whether the present pause, or else a new one, ends by `untilMs`. */
  #pauses(refusals: number, untilMs: number): boolean {
    const { platform: { clock }, backoff } = this.#transport;
    if (this.#paused.size === 0) {
      this.#pauseEndsAtMs = clock.nowMs() +
        backoff.delayMs(refusals + 1, DELAY_MS_MAX);
    }
    return this.#pauseEndsAtMs <= untilMs;
  }

  /** Calls `resume` at the end of the pause. Rejects if the caller aborts before that, or the client is closed. */
  async #pause(
    n: number,
    signal: AbortSignal | undefined,
    resume: Resume,
  ): Promise<void> {
    const { platform } = this.#transport, { clock } = platform;
    const paused = this.#paused;
    if (paused.size === 0) {
      const pauseMs = this.#pauseEndsAtMs - clock.nowMs();
      this.#timer = clock.setTimeout(() => this.#resume(), pauseMs);
    }
    try {
      await platform.within(
        { timeoutMs: Infinity, ...signal && { signal } },
        () =>
          new Promise<void>((resolve) =>
            paused.set(n, (retries) => resolve(resume(retries)))
          ),
      );
    } finally {
      paused.delete(n);
      if (paused.size === 0) clock.clearTimeout(this.#timer);
    }
  }

  /** The retries take their places in this task, before the program can send another event. */
  #resume(): void {
    const paused = this.#paused;
    let overtaken = this.#last;
    while (paused.has(overtaken)) overtaken--;
    const all = [...paused].sort(([a], [b]) => a - b);
    paused.clear();
    for (const [n, resume] of all) resume(n > overtaken);
  }
}
