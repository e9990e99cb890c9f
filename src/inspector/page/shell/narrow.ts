/**
 * Media queries, such as whether the screen is as narrow as that of a phone.
 *
 * @module
 */
import { type ReadonlySignal, signal } from "@preact/signals";

/** As in the style sheets. */
export const isNarrow: ReadonlySignal<boolean> = matching("(max-width: 800px)");

/** Whether a media query matches, for as long as the page is open. */
export function matching(query: string): ReadonlySignal<boolean> {
  const media = matchMedia(query), isMatch = signal(media.matches);
  media.addEventListener("change", ({ matches }) => isMatch.value = matches);
  return isMatch;
}
