/**
 * Keeps what the page shows of durable actors up to date.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import { useEffect, useRef } from "preact/hooks";
import type { DurableRequest } from "../../watch/durable.ts";
import { link, node } from "../model.ts";
import { askForDurable } from "../requests.ts";

/** Time from an answer to the next request, in ms, unless the caller has another. */
const usualPauseMs = 4_000;

/**
 * A large store needs time to count its actors. Pauses are at least this many times as long as the quicker of the last
 * two updates, because a single slow one may have met a stall of the page, the network or the server.
 */
const pauseFactor = 10;

/**
 * Calls `update` now, regularly and when `key` changes, while the component is shown and the page is live. Returns a
 * function that updates at once.
 */
export function useUpdates(
  update: () => Promise<void>,
  key?: unknown,
  pauseMs: number = usualPauseMs,
): () => void {
  const latest = useRef(update);
  latest.current = update;
  const again = useRef(() => {});
  const isLive = link.value === "live";
  useEffect(() => {
    if (!isLive) return;
    let timer: ReturnType<typeof setTimeout> | undefined;
    let round = 0, tookBeforeMs = 0;
    // Those who ask for a short pause wait for nodes, and put no load on a store.
    const factor = pauseMs < usualPauseMs ? 1 : pauseFactor;
    const run = async () => {
      clearTimeout(timer);
      const own = ++round;
      const startMs = performance.now();
      if (!document.hidden) await latest.current();
      const tookMs = performance.now() - startMs;
      if (own !== round) return;
      const usualMs = Math.min(tookMs, tookBeforeMs);
      tookBeforeMs = tookMs;
      timer = setTimeout(run, Math.max(pauseMs, factor * usualMs));
    };
    again.current = run;
    run();
    return () => {
      round = -1;
      clearTimeout(timer);
    };
  }, [isLive, node.value, key]);
  return () => again.current();
}

/** The latest answer to a request that is repeated in this way. A failure gives none, since the view around it says why. */
export function useAnswer<Answer>(
  request: DurableRequest,
  key?: unknown,
  pauseMs?: number,
): Answer | undefined {
  const latest = useSignal<Answer | null>(null);
  const update = async (): Promise<void> => {
    const found = await askForDurable<Answer | null>(node.peek(), request);
    latest.value = "answer" in found ? found.answer : null;
  };
  useUpdates(update, key, pauseMs);
  return latest.value ?? undefined;
}
