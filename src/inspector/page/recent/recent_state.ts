/**
 * The search of recent events that the page shows. Its address has all of it.
 *
 * @module
 */
import { batch, type Signal, signal } from "@preact/signals";
import { type RecentAnswer, recentTextMax } from "../../watch/recent.ts";
import { part } from "../shell/places.ts";

export type Found = RecentAnswer["events"][number];

export const sought: Signal<string> = signal("");

/** Whether only ignored, failed and dropped events are listed. */
export const onlyTroubles: Signal<boolean> = signal(false);

/** The id of the event whose chart is open. */
export const openId: Signal<string | undefined> = signal(undefined);

/** The event that was clicked last. It stays open even if newer ones push it out of the list. */
export const clicked: Signal<Found | undefined> = signal(undefined);

export function idOf({ node, number }: Found): string {
  return `${node}/${number}`;
}

export function openEvent(event: Found | undefined): void {
  batch(() => {
    clicked.value = event;
    openId.value = event && idOf(event);
  });
}

/** Opens the view with a new search. */
export function searchRecent(text: string, event?: Found): void {
  batch(() => {
    sought.value = text.slice(0, recentTextMax);
    onlyTroubles.value = false;
    openEvent(event);
    part.value = "recent";
  });
}
