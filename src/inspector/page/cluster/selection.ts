/**
 * The actor that is shown beside the cluster: only a member, a peer or a connection of the open tab.
 *
 * @module
 */
import { batch, computed, type ReadonlySignal } from "@preact/signals";
import { select, selectedPath } from "../model.ts";
import { clusterSubject, part } from "../shell/places.ts";
import { isInSubject } from "./places.ts";

/** Whether the cluster is open, and the selected actor has nothing to do with it. */
export const isClusterAlone: ReadonlySignal<boolean> = computed(() =>
  part.value === "cluster" &&
  !isInSubject(clusterSubject.value, selectedPath.value)
);

/** Selects an actor that this tab lists. The first tab is open without being chosen, so this chooses it. */
export function selectWithin(subject: string, id: string): void {
  batch(() => {
    clusterSubject.value = subject;
    select(id);
  });
}
