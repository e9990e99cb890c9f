/**
 * The event that the viewer is about to send.
 *
 * @module
 */
import {
  batch,
  computed,
  type ReadonlySignal,
  type Signal,
  signal,
} from "@preact/signals";
import type { Json } from "../../watch/frame.ts";
import { wordsOf } from "../../watch/json_placeholder.ts";
import type {
  NoPreview,
  Preview,
  Sent,
  SentEvent,
} from "../../watch/source.ts";
import {
  about,
  act,
  link,
  moment,
  node,
  past,
  selectedRow,
  stored,
} from "../model.ts";
import { ownSupervisor } from "../own_actors.ts";
import { askForDurable, requestPreview } from "../requests.ts";
import { part } from "../shell/places.ts";
import { goLive } from "../timeline/playhead.ts";
import { history } from "../timeline/steps.ts";
import { lineageOf } from "../world.ts";
import { wholeFields } from "./fields.ts";

export interface Draft {
  /** Tells two drafts of the same event apart. */
  readonly number: number;
  readonly type: string;
  readonly payload: Json;
  /** The fields of the earlier event whose real value the page doesn't have. */
  readonly leftOut: readonly string[];
  /** When the actor received this payload, if it comes from an earlier event. */
  readonly fromMs?: number | undefined;
}

export const draft: Signal<Draft | undefined> = signal(undefined);

// A draft belongs to one actor.
computed(() => `${node.value} ${selectedRow.value?.id}`).subscribe(() =>
  draft.value = undefined
);

/** Whether the viewer may send events to the selected actor. In the past, the event would go to the current one. */
export const maySend: ReadonlySignal<boolean> = computed(() => {
  const id = selectedRow.value?.id;
  if (!about.value?.viewer.may.send || id === undefined) return false;
  const supervisor = ownSupervisor(moment.value);
  return link.value === "live" &&
    (supervisor === undefined || stored.value !== undefined ||
      lineageOf(moment.value, id).slice(0, -1).includes(supervisor));
});

/** Counts the events sent to durable actors, whose changes no frame reports. */
export const sentToStored: Signal<number> = signal(0);

let number = 0;

/**
 * Opens the form for an event to the selected actor. By default, it has the payload of the last event of this type. An
 * empty type, or one with `*`, can be changed.
 */
export function prepare(type: string, payload?: Json): void {
  if (!maySend.peek()) return;
  const last = payload === undefined
    ? history.peek()?.steps.findLast((step) =>
      step.type === type && wordsOf(step.payload ?? null) === undefined
    )
    : undefined;
  // First, because the actor may have restarted since, which discards a draft.
  if (past.peek()) goLive();
  batch(() => {
    part.value = "chart";
    draft.value = {
      number: ++number,
      type,
      ...wholeFields(payload ?? last?.payload ?? {}),
      fromMs: last?.payload === undefined ? undefined : last.atMs,
    };
  });
}

/** Asks what an event would do to the selected actor, which has this id. */
export async function previewEvent(
  id: string,
  event: SentEvent,
): Promise<Preview | NoPreview> {
  if (!stored.peek()) return await requestPreview(node.peek(), id, event);
  const request = { what: "preview", id, event } as const;
  const found = await askForDurable<Preview | NoPreview>(node.peek(), request);
  return "answer" in found ? found.answer : found;
}

/** Sends an event to the selected actor, which has this id.  */
export async function sendEvent(
  id: string,
  event: SentEvent,
): Promise<Sent & { readonly reason?: string }> {
  if (!stored.peek()) {
    return await act({ action: "send", id, event });
  }
  const request = { what: "send", id, event } as const;
  const found = await askForDurable<Sent | { reason: string }>(
    node.peek(),
    request,
  );
  sentToStored.value++;
  return "answer" in found ? found.answer : found;
}
