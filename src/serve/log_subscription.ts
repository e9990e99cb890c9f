/**
 * One log in a stream. It has no queue: it reads the next page of the log only when it has written the one before.
 *
 * @module
 */
import { ENDLESS } from "../durable/format/logs.ts";
import type { LogNews, LogReader } from "../durable/logs/reader.ts";
import type { Observation } from "../processes/typed/observation.ts";
import { markOf } from "../protocol/log_mark.ts";
import type { ShownEntry, Update, Wanted } from "../protocol/served.ts";
import { Access } from "./access.ts";
import { jsonText } from "./json.ts";
import { Refusal, refusalOf } from "./refusal.ts";
import { actorIn } from "./report.ts";
import type { Outlet } from "./subscription.ts";

/** Longer entries travel in parts, since they can be larger than a line of the stream. Escaping can double a part. */
const PART_CHARS = 400_000;

/** Characters that are read to check a mark. If hidden entries make it cover more, the subscription starts again. */
const CHECKED_CHARS = 2 ** 20;

type View = ReturnType<Access["logView"]>;

export class LogSubscription {
  readonly #outlet: Outlet;
  readonly #at: number;
  readonly #wanted: Wanted;
  readonly #stop = new AbortController();
  #access!: Access;
  /** The state for which the permission holds, if `authorize` has read it. */
  #allowed: Observation | undefined;
  /** Calls of `authorize` that haven't agreed yet. Nothing is written meanwhile. */
  #authorizing = 0;
  /** The page that the client has yet to get. */
  #unsent: { readonly updates: Update[]; sent(): void } | undefined;

  constructor(outlet: Outlet, at: number, wanted: Wanted) {
    this.#outlet = outlet;
    this.#at = at;
    this.#wanted = wanted;
  }

  async start(): Promise<void> {
    const { service, session } = this.#outlet, { signal } = this.#stop;
    const { name, mark, after, ...range } = this.#wanted.log!;
    try {
      this.#access = new Access(service, session.login, this.#wanted);
      const view = this.#access.logView(name);
      if (!await this.#authorize()) throw new Refusal("forbidden");
      const log = this.#access.handle.log(name);
      let isAnew = await this.#isLost(log, view);
      subscription: while (true) {
        const from = isAnew ? undefined : after;
        for await (const news of log.pages({ ...range, after: from, signal })) {
          range.run = news.run?.id;
          if (news.hasGoneBack && mark !== undefined) {
            isAnew = true;
            continue subscription;
          }
          // The step that has appended an entry may also have taken the permission away.
          const seen = this.#allowed && await this.#read();
          if (seen?.isAfter(this.#allowed)) await this.#reauthorize(seen);
          if (signal.aborted) return;
          await this.#send(news, view, isAnew);
          isAnew = false;
        }
        return;
      }
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Sends nothing more until `authorize` has agreed again. */
  expire(): void {
    if (!this.#stop.signal.aborted) void this.#reauthorize();
  }

  flush(): void {
    while (this.#unsent && this.#outlet.isReady && this.#authorizing === 0) {
      this.#outlet.write(this.#unsent.updates.shift()!);
      if (this.#unsent?.updates.length === 0) this.#release();
    }
  }

  stop(): void {
    this.#stop.abort();
    this.#release();
  }

  /** Whether the store lacks the latest entries of the client, or has others with their numbers, as after a restore. */
  async #isLost(log: LogReader, view: View): Promise<boolean> {
    const { after, mark: [from, hash] = [] } = this.#wanted.log!;
    if (!after || !Number.isSafeInteger(from) || from! < 1) return false;
    const { signal } = this.#stop, before = Math.min(after + 1, ENDLESS);
    const { first, last, entries } = await log.part(
      { after: from! - 1, before, signal, timeoutMs: Infinity },
      CHECKED_CHARS,
    );
    if (last < after || first > after) return last < after;
    return markOf(JSON.parse(jsonText(view(entries))))[1] !== hash;
  }

  /** Resolves once the client has been sent the entries. */
  async #send(
    { first, entries, run }: LogNews<unknown>,
    view: View,
    isAnew: boolean,
  ): Promise<void> {
    const shown: ShownEntry[] = [], texts: string[] = [];
    let upTo: number | undefined;
    try {
      for (const entry of entries) {
        const viewed = view([entry]);
        texts.push(...viewed.map(jsonText));
        shown.push(...viewed);
        upTo = entry.n;
      }
    } finally {
      // If the view throws, the entries before still leave, and the client continues after them.
      if (upTo !== undefined || entries.length === 0) {
        const isWhole = upTo === entries.at(-1)?.n;
        const head = {
          at: this.#at,
          first,
          upTo,
          run: run && !isWhole ? { ...run, end: undefined } : run,
          isAnew: isAnew || undefined,
        };
        const updates = updatesOf(head, shown, `[${texts.join()}]`);
        await new Promise<void>((sent) => {
          this.#unsent = { updates, sent };
          this.flush();
        });
      }
    }
  }

  #release(): void {
    this.#unsent?.sent();
    this.#unsent = undefined;
  }

  async #authorize(seen?: Observation): Promise<boolean> {
    let read: Promise<Observation> | Observation | undefined;
    this.#authorizing++;
    const verdict = await this.#access.authorize(
      { operation: "read" },
      () => read ??= seen ?? this.#read(),
    );
    this.#allowed = await read;
    if (verdict) this.#authorizing--;
    return Boolean(verdict);
  }

  async #reauthorize(seen?: Observation): Promise<void> {
    try {
      // The credentials may only be old. The client comes back with its current ones, and gets the refusal then.
      if (await this.#authorize(seen)) this.flush();
      else this.#outlet.session.revoke();
    } catch (error) {
      this.#fail(error);
    }
  }

  #read(): Promise<Observation> {
    return this.#outlet.service.feeds.read(this.#access.handle, "snapshots");
  }

  #fail(error: unknown): void {
    if (this.#stop.signal.aborted) return;
    this.stop();
    const during = { operation: "stream", actor: actorIn(this.#wanted) };
    const { failure } = refusalOf(
      error,
      (hidden) => this.#outlet.service.report(hidden, during),
    );
    this.#outlet.write({ at: this.#at, failure });
  }
}

function updatesOf(
  head: Update,
  entries: readonly ShownEntry[],
  text: string,
): Update[] {
  if (text.length <= PART_CHARS) return [{ ...head, entries }];
  const parts = Array.from(
    { length: Math.ceil(text.length / PART_CHARS) },
    (_, index) => ({
      at: head.at,
      part: text.slice(index * PART_CHARS, (index + 1) * PART_CHARS),
    }),
  );
  return [...parts, head];
}
