/**
 * The end of a log, and earlier entries on demand.
 *
 * All entries come from one subscription, whose `last` doubles until it covers them. So they follow a logout or a new role,
 * which pages from `read` wouldn't. A gap in `n` may be hidden entries, so only `read` tells whether some are missing.
 *
 * @module
 */
import type { ClientLog, LogEntry } from "rookery/client";

export interface Transcript<Value> {
  readonly entries: readonly LogEntry<Value>[];
  readonly hasEarlier: boolean;
  readonly error?: Error | undefined;
}

export interface Following {
  loadEarlier(): void;
  stop(): void;
}

const pageEntries = 40;

export function followTranscript<Value>(
  logOf: (last: number) => ClientLog<Value>,
  show: (transcript: Transcript<Value>) => void,
): Following {
  const stop = new AbortController();
  const patiently = { signal: stop.signal, timeoutMs: Infinity };
  const subscriptions = new Map<ClientLog<Value>, { unsubscribe(): void }>();
  let last = 2 * pageEntries, log = logOf(last);
  /** The number from which entries are shown. It is 1 once there are no earlier ones. */
  let from: number | undefined;

  function publish(error: Error | undefined = log.error): void {
    if (stop.signal.aborted) return;
    const all = log.getSnapshot();
    const entries = from
      ? all.filter(({ n }) => n >= from!)
      : all.slice(-pageEntries);
    show({ entries, hasEarlier: entries.length > 0 && (from ?? 1) > 1, error });
  }

  /** The narrower log stays on the screen until this one has arrived. */
  function follow(wider: ClientLog<Value>): void {
    const next = (): void => {
      for (const [narrower, { unsubscribe }] of subscriptions) {
        if (narrower === wider) break;
        unsubscribe();
        subscriptions.delete(narrower);
      }
      log = wider;
      publish();
      (from ? cover(from) : loadEarlier()).catch(publish);
    };
    subscriptions.set(wider, wider.subscribe({ next, error: publish }));
  }

  async function cover(from: number): Promise<void> {
    const checked = last, before = log.getSnapshot()[0]?.n;
    if (subscriptions.size > 1 || (before ?? Infinity) <= from) return;
    const missing = await log.read({
      after: from - 1,
      before,
      limit: 1,
      ...patiently,
    });
    if (missing.length > 0 && checked === last) follow(logOf(last *= 2));
  }

  async function loadEarlier(): Promise<void> {
    const page = await log.read({
      before: from,
      last: pageEntries + 1,
      ...patiently,
    });
    from = Math.min(
      from ?? Infinity,
      page.length > pageEntries ? page[1]!.n : 1,
    );
    publish();
    await cover(from);
  }

  follow(log);
  return {
    loadEarlier: () => void loadEarlier().catch(publish),
    stop(): void {
      stop.abort();
      for (const { unsubscribe } of subscriptions.values()) unsubscribe();
    },
  };
}
