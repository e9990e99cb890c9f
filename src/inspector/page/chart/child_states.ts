/**
 * Groups the children of an actor by state.
 *
 * @module
 */
import type { ActorRow } from "../../watch/frame.ts";
import { stateOf } from "../words/state_text.ts";
import { type Tone, toneOf } from "../words/tone.ts";

export interface StateGroup {
  readonly state: string;
  readonly tone: Tone;
  readonly count: number;
  /** Id of one of the actors. */
  readonly first: string;
}

/** The most frequent state comes first. */
export function groupsOf(
  ids: readonly string[],
  actors: ReadonlyMap<string, ActorRow>,
): readonly StateGroup[] {
  const rows = ids.flatMap((id) => actors.get(id) ?? []);
  const groups = Map.groupBy(rows, stateOf);
  return [...groups].map(([state, [first, ...others]]) => ({
    state,
    tone: toneOf(first!),
    count: 1 + others.length,
    first: first!.id,
  })).toSorted((a, b) => b.count - a.count || (a.state < b.state ? -1 : 1));
}
