/**
 * The subtree of the selected actor at the shown moment, which the drawing and the panel beside it share.
 *
 * @module
 */
import { batch, computed, type ReadonlySignal } from "@preact/signals";
import type { DurableType } from "../../watch/durable.ts";
import type { ActorRow } from "../../watch/frame.ts";
import {
  durableTypes,
  keyedTypes,
  totalsOf,
  typeActors,
} from "../durable/type_state.ts";
import { moment, node, past, selected, selectPath } from "../model.ts";
import { nowSlow } from "../shell/ticks.ts";
import { recording } from "../timeline/playhead.ts";
import { goToCrash, history } from "../timeline/steps.ts";
import { crashShownMs } from "../tree/tree_row.tsx";
import { pathIn } from "../world.ts";
import { type Branch, branchOf } from "./branches.ts";
import { type Crash, crashesOf, marksOf } from "./marks.ts";

const lifecycle = () => (past.value ?? recording.value).lifecycle;

/** The latest crash at each path of the system, oldest first. */
export const crashes: ReadonlySignal<readonly Crash[]> = computed(() =>
  crashesOf(moment.value, lifecycle())
);

let previous: { readonly place: string; readonly top: Branch } | undefined;

/** Undefined while no actor is selected. */
export const subtree: ReadonlySignal<Branch | undefined> = computed(() => {
  const now = moment.value, id = selected.value;
  if (id === undefined) return undefined;
  const nowMs = past.value?.atMs ?? Math.max(now.atMs, nowSlow.value);
  const marks = marksOf(crashes.value, lifecycle(), nowMs);
  const place = `${node.value} ${pathIn(now, id)}`;
  const before = previous?.place === place ? previous.top : undefined;
  const stuck = [...typeActors.value].filter((id) => {
    const type = typeOf(now.actors.get(id)!);
    return stuckIn(type) > 0 || hasCrashedKey(type, nowMs);
  });
  previous = { place, top: branchOf(now, id, marks, nowMs, before, stuck) };
  return previous.top;
});

/** The type of durable or keyed actors whose messages this actor receives. */
export function typeOf({ id, name }: ActorRow): DurableType | undefined {
  if (!typeActors.value.has(id)) return undefined;
  return [...durableTypes.value ?? [], ...keyedTypes.value]
    .find((type) => type.name === name);
}

/** The number of stuck actors of a type. It is not recorded, so the past has none. */
export function stuckIn(type: DurableType | undefined): number {
  return type && !past.value ? totalsOf(type).stuck : 0;
}

/** Whether the type's card has a red count of crashes. That isn't recorded either. */
function hasCrashedKey(type: DurableType | undefined, nowMs: number): boolean {
  const crashes = past.value ? undefined : type?.crashes;
  return crashes !== undefined && nowMs - crashes.atMs < crashShownMs;
}

/** Forgets the places of the cards, so that the next drawing starts without those that are gone. */
export function forgetPlaces(): void {
  previous = undefined;
}

/** Selects the actor at a path, and shows the moment before its latest crash, if the node has kept a report. */
export function explainCrash(path: string): void {
  const untilMs = (past.peek()?.atMs ?? Infinity) + 1;
  batch(() => {
    selectPath(path);
    const crash = history.peek()?.crashes.findLast(({ atMs }) =>
      atMs < untilMs
    );
    if (crash) goToCrash(crash);
  });
}
