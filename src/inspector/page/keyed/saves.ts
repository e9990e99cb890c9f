/**
 * The saves of a type's keys. The store also has those of keys that aren't in memory.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { DurableActor, DurableType } from "../../watch/durable.ts";
import type { SavedKey } from "../../watch/keyed.ts";
import { useUpdates } from "../durable/updates.ts";
import { node } from "../model.ts";
import { askForDurable } from "../requests.ts";

export interface Saves {
  /** The first ones by their keys. `changedAtMs` is the time of the save. */
  readonly saves: readonly DurableActor[];
  /** Why they are unknown. */
  readonly problem?: string;
}

/** Undefined until they are loaded, if the type isn't saved, and without a `keyPrefix`. */
export function useSaves(
  { name: type, isSaved }: DurableType,
  keyPrefix: string | undefined,
): Saves | undefined {
  const latest = useSignal<(Saves & { keyPrefix: string }) | undefined>(
    undefined,
  );
  const wanted = isSaved && keyPrefix;
  useUpdates(async () => {
    if (wanted === undefined) return;
    const found = await askForDurable<DurableActor[] | null>(node.peek(), {
      what: "list",
      type,
      keyPrefix: wanted,
    });
    latest.value = "answer" in found
      ? { keyPrefix: wanted, saves: found.answer ?? [] }
      : { keyPrefix: wanted, saves: [], problem: found.reason };
  }, wanted);
  return latest.value?.keyPrefix === wanted ? latest.value : undefined;
}

type SaveAnswer = { readonly answer: SavedKey | null } | {
  readonly reason: string;
};

/** The last save of a key. Undefined until it is loaded for this `cue`, and without one. */
export function useSave(
  id: string,
  cue: string | undefined,
): SaveAnswer | undefined {
  const latest = useSignal<{ cue: string; found: SaveAnswer } | undefined>(
    undefined,
  );
  useUpdates(async () => {
    if (cue === undefined) return;
    const found = await askForDurable<SavedKey | null>(node.peek(), {
      what: "save",
      id,
    });
    latest.value = { cue, found };
  }, cue);
  return latest.value?.cue === cue ? latest.value?.found : undefined;
}
