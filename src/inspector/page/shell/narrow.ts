/**
 * Whether the screen is as narrow as that of a phone.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";

/** As in the style sheets. */
const narrow = matchMedia("(max-width: 800px)");

export const isNarrow: Signal<boolean> = signal(narrow.matches);

narrow.addEventListener("change", ({ matches }) => isNarrow.value = matches);
