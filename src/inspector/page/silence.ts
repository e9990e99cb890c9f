/**
 * Notices that the shown node has stopped responding while its connection stays open, as at a breakpoint. An idle node
 * sends no frames either, so the page asks a quiet node for something, and calls it silent if no response comes.
 *
 * @module
 */
import { computed, type ReadonlySignal, signal } from "@preact/signals";
import { link, liveChartKey, node } from "./model.ts";
import { addressOf, isAnswered } from "./requests.ts";

/** Seconds without a sign of life until the page asks the node, and until the node counts as silent. */
const askAfterSeconds = 2, silentAfterSeconds = 5;

/** Counts calls of `checkSilence` instead of reading a clock, so that a stall of the page isn't blamed on the node. */
const quietSeconds = signal(0);

/** The request that awaits its response. There is only one, because a browser has few connections to each server. */
let probe: object | undefined;

/** Whether the page still waits for the shown node, which has stopped responding. */
export const isSilent: ReadonlySignal<boolean> = computed(() =>
  quietSeconds.value >= silentAfterSeconds && isWaiting()
);

/** Call it for each sign of life from the shown node, and when the page turns to another node. */
export function endSilence(): void {
  quietSeconds.value = 0;
  probe = undefined;
}

/** Call it once a second. */
export async function checkSilence(): Promise<void> {
  if (!isWaiting()) return endSilence();
  if (++quietSeconds.value < askAfterSeconds || probe) return;
  const own = probe = {};
  const hasResponded = await responds(node.peek());
  if (probe !== own) return;
  probe = undefined;
  if (hasResponded) endSilence();
}

function isWaiting(): boolean {
  return link.value === "live" || link.value === "connecting";
}

/** The server fetches a chart from another node each time, so that request shows whether the node responds. */
async function responds(name: string | undefined): Promise<boolean> {
  if (name === undefined) return await isAnswered(addressOf("about"));
  const key = liveChartKey();
  return key !== undefined &&
    await isAnswered(addressOf(`charts/${encodeURIComponent(key)}`, name));
}
