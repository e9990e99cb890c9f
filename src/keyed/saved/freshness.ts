/**
 * Whether the row of a copy has its state. A step only notes that it has happened. Encoding and comparing wait until the
 * save is due.
 *
 * ```text
 *            touch →
 *    saved ─────────── touched
 *      │   ← compared     │        ↓ invalidate
 *      │                  │        ↑ stored
 *    stale ─────────── overtaken
 * ```
 *
 * @module
 */

/** Times are by the monotonic clock. `sinceMs` is that of the oldest step whose effect the row may lack. */
export type Freshness =
  /** The row has `text`, which is the present state. */
  | { readonly type: "saved"; readonly text: string }
  /** The row has `text`, and a step may have changed the state since. */
  | {
    readonly type: "touched";
    readonly text: string;
    readonly sinceMs: number;
  }
  /** The row is outdated, or a write is under way, or its outcome is unknown. */
  | { readonly type: "stale"; readonly sinceMs: number }
  /** The same, and there was a step after the state was last encoded. So a write that is under way won't make it `saved`. */
  | {
    readonly type: "overtaken";
    readonly sinceMs: number;
    readonly touchedAtMs: number;
  };

export function isTouched({ type }: Freshness): boolean {
  return type === "touched" || type === "overtaken";
}

/** After a step. */
export function touched(before: Freshness, nowMs: number): Freshness {
  switch (before.type) {
    case "saved":
      return { type: "touched", text: before.text, sinceMs: nowMs };
    case "stale":
      return { type: "overtaken", sinceMs: before.sinceMs, touchedAtMs: nowMs };
    default:
      return before;
  }
}

/** After the state was encoded, and either was found in the row or is being written. */
export function compared(before: Freshness): Freshness {
  return "text" in before
    ? { type: "saved", text: before.text }
    : { type: "stale", sinceMs: before.sinceMs };
}

/** Once the text of the row is no longer known to be good. */
export function invalidated(before: Freshness, nowMs: number): Freshness {
  if (before.type === "saved") return { type: "stale", sinceMs: nowMs };
  if (before.type !== "touched") return before;
  const { sinceMs } = before;
  return { type: "overtaken", sinceMs, touchedAtMs: sinceMs };
}

/** Once the row is known to have `text`. */
export function stored(before: Freshness, text: string): Freshness {
  switch (before.type) {
    case "touched":
      return { ...before, text };
    case "overtaken":
      return { type: "touched", text, sinceMs: before.touchedAtMs };
    default:
      return { type: "saved", text };
  }
}
