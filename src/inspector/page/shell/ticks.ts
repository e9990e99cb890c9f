/**
 * The current time for ages and countdowns.
 *
 * @module
 */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import { nowMs } from "../model.ts";
import { scheduleUpdate } from "../pacing.ts";

const ticks = signal(0);
const fastTicks = signal(0);

/** The time on the server's clock. Changes once a second. */
export const nowSlow: ReadonlySignal<number> = computed(() => {
  ticks.value;
  return nowMs();
});

/** The time on the server's clock. Changes four times a second. */
export const nowFast: ReadonlySignal<number> = computed(() => {
  fastTicks.value;
  return nowMs();
});

export function startTicks(): void {
  setInterval(scheduleUpdate, 250, () => fastTicks.value++);
  setInterval(scheduleUpdate, 1_000, () => ticks.value++);
}
