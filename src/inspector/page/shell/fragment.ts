/**
 * Keeps the selected actor in the page's address, so that it can be bookmarked and shared.
 *
 * @module
 */
import { effect } from "@preact/signals";
import {
  durableId,
  link,
  node,
  selectDurable,
  selectedPath,
  selectPath,
} from "../model.ts";
import { fragmentOf, placeIn } from "./fragment_text.ts";

/** Follows the address, and keeps it up to date. */
export function followFragment(): void {
  go(location.hash);
  // The event arrives later, when a selection may have replaced the address.
  addEventListener("hashchange", ({ newURL }) => go(new URL(newURL).hash));
  effect(() => {
    // An address can't lead to a recording.
    if (link.value === "file") return;
    const fragment = fragmentOf({
      node: node.value,
      path: selectedPath.value,
      durable: durableId.value,
    });
    if (fragment === location.hash) return;
    history.replaceState(null, "", fragment || location.pathname);
  });
}

function go(fragment: string): void {
  const place = placeIn(fragment);
  if (place.node !== undefined) node.value = place.node;
  if (place.path !== undefined) selectPath(place.path);
  else if (place.durable !== undefined) selectDurable(place.durable);
}
