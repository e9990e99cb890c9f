/**
 * The height of rows in lists. Touch screens need more.
 *
 * @module
 */
import { computed, type ReadonlySignal } from "@preact/signals";
import { matching } from "../shell/narrow.ts";

const isFinger = matching("(pointer: coarse)");

export const rowPx: ReadonlySignal<number> = computed(() =>
  isFinger.value ? 40 : 30
);
