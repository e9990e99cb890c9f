/**
 * Lifecycle entries or crash reports from frames. The first frame of each connection repeats old ones, and a restarted
 * server counts from 1 again.
 *
 * @module
 */

interface Entry {
  readonly sequence: number;
  readonly atMs: number;
  readonly path: string;
  readonly isHandled?: boolean;
}

/** Keeps the latest entries, each once. Handled rejections can be frequent, so they have a limit of their own. */
export class PastEntries<T extends Entry> {
  /** Oldest first. */
  all: readonly T[] = [];
  readonly #max: number;
  #known = new Set<string>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Those until a time, in ms since the Unix epoch. */
  until(ms: number): readonly T[] {
    return this.all.slice(
      0,
      this.all.findLastIndex(({ atMs }) => atMs <= ms) + 1,
    );
  }

  add(entries: readonly T[] = []): void {
    const fresh = entries.filter((entry) => !this.#known.has(keyOf(entry)));
    if (fresh.length === 0) return;
    const all = [...this.all, ...fresh];
    const handled = all.filter(({ isHandled }) => isHandled);
    const others = all.filter(({ isHandled }) => !isHandled);
    const kept = new Set(
      [handled, others].flatMap((it) => it.slice(-this.#max)),
    );
    this.all = all.filter((entry) => kept.has(entry));
    this.#known = new Set(this.all.map(keyOf));
  }
}

function keyOf({ sequence, atMs, path }: Entry): string {
  return `${sequence} ${atMs} ${path}`;
}
