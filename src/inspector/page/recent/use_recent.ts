/**
 * Searches the recent events for a component, and keeps the answer up to date.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import { useRef } from "preact/hooks";
import type { RecentAnswer } from "../../watch/recent.ts";
import { useUpdates } from "../durable/updates.ts";
import { askForRecent } from "../requests.ts";

const pauseMs = 3_000;

interface Search {
  /** Undefined until this query is answered. */
  readonly answer?: RecentAnswer | undefined;
  /** Newer than `answer` while that is held. */
  readonly latest?: RecentAnswer | undefined;
  /** Why the latest request has failed. */
  readonly problem?: string;
}

/** While `isHeld`, an answer stays until `query` or `cue` changes. Events that wait are followed meanwhile. */
export function useRecent(
  query: Readonly<Record<string, string>>,
  isHeld: boolean,
  cue?: number,
): Search {
  const key = JSON.stringify([query, cue]);
  const wanted = useRef(key);
  wanted.current = key;
  const latest = useSignal<Search & { readonly key?: string }>({});
  const known = latest.value.key === key ? latest.value : {};
  useUpdates(
    async () => {
      const held = isHeld ? known.answer : undefined;
      const found = await askForRecent(query);
      if (wanted.current !== key) return;
      latest.value = "status" in found
        ? { ...known, key, problem: found.reason }
        : { key, answer: held ?? found, latest: found };
    },
    key,
    pauseMs,
  );
  return known;
}
