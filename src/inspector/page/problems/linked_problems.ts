/**
 * The problems of all nodes in one list, each with a link to its subject.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { ProblemRow } from "../../watch/problems.ts";
import { durableTypes, keyedTypes } from "../durable/type_state.ts";
import { about, moment, node, pathOf } from "../model.ts";
import { ownActors } from "../own_actors.ts";
import type { Place } from "../shell/fragment_text.ts";
import { otherNodes } from "../tree/remote_actors.tsx";
import { tables } from "./problem_state.ts";
import { placeOf } from "./subject_place.ts";

export interface Problem extends ProblemRow {
  readonly node: string;
  /** Where the page shows its subject. */
  readonly place: Place;
}

/** The critical ones first. */
export const problems: ReadonlySignal<readonly Problem[]> = computed(() => {
  const types = [...durableTypes.value ?? [], ...keyedTypes.value].map((
    { name },
  ) => name);
  const spawned = spawnedPlaces();
  return tables.value.flatMap(({ node, rows }) => {
    const other = node !== about.value?.title && { node };
    return rows.map((row) => ({
      ...row,
      node,
      place: { ...other, ...placeOf(row, types, spawned) },
    }));
  }).sort((a, b) => a.severity.localeCompare(b.severity));
});

function spawnedPlaces(): ReadonlyMap<string, Place> {
  const places = new Map<string, Place>(), now = moment.peek();
  if (tables.value.every(({ rows }) => rows.length === 0)) return places;
  for (const other of otherNodes.value) {
    const node = other.node === about.value?.title ? undefined : other.node;
    for (const { name } of other.rows) {
      places.set(name, { node, path: `actors/${name}` });
    }
  }
  for (const id of ownActors(now)) {
    places.set(now.actors.get(id)!.name, {
      node: node.value,
      path: pathOf(id),
    });
  }
  return places;
}
