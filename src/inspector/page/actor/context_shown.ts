/**
 * The context of the selected actor at the shown moment.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import type { Json } from "../../watch/frame.ts";
import { detail, knownDetail, past, selected } from "../model.ts";
import { recording } from "../timeline/playhead.ts";
import { crashShown, history } from "../timeline/steps.ts";
import { contextAt, type KnownContext } from "./context_at.ts";

/** Undefined if it wasn't recorded. */
export const contextShown: ReadonlySignal<Json | undefined> = computed(() => {
  if (crashShown.value) return crashShown.value.context;
  const id = selected.value;
  const atMs = past.value?.atMs;
  if (atMs === undefined || id === undefined) return detail.value?.context;
  const known = knownContext(id, atMs);
  const steps = history.value?.steps.filter(({ to }) => to === id) ?? [];
  // A later context leads back only through steps that the page has.
  const isCovered = known && (known.atMs <= atMs ||
    steps.some((step) => step.atMs <= atMs) ||
    !history.value?.hasGaps && atMs >= recording.value.fromMs!);
  return isCovered ? contextAt(known, steps, atMs) : undefined;
});

/** The context in the details of this actor, else that before its crash. */
function knownContext(id: string, atMs: number): KnownContext | undefined {
  const known = knownDetail(id);
  if (known) return { atMs: known.atMs, context: known.detail.context };
  const { steps = [], crashes = [] } = history.value ?? {};
  const end = steps.find((step) =>
    step.to === id && step.crash !== undefined && step.atMs >= atMs
  );
  const crash = crashes.find(({ sequence }) => sequence === end?.crash);
  return crash && { atMs: crash.atMs, context: crash.context };
}
