/**
 * Says that the page shows a moment in the past, and leads to the events around it.
 *
 * @module
 */
import type { JSX } from "preact";
import { goAlong, opened, playhead } from "../timeline/playhead.ts";
import { crashShown, eventTimes } from "../timeline/steps.ts";
import { timeText } from "../words/durations.ts";
import { Icon } from "./icons.tsx";

export function PastNotice(): JSX.Element | null {
  const atMs = playhead.value;
  if (atMs === undefined) {
    return opened.value
      ? (
        <div class="past-notice" role="status">
          <span>{opened.value.fileName}</span>
        </div>
      )
      : null;
  }
  const isCrash = crashShown.value !== undefined;
  return (
    <div class="past-notice">
      <button
        type="button"
        aria-label="Previous event"
        title="Previous event (,)"
        onClick={() => goAlong(eventTimes.peek(), "previous")}
      >
        <Icon name="back" />
      </button>
      <span role="status">
        {isCrash ? "The moment before the crash" : (
          <>
            Viewing <strong>{timeText(atMs)}</strong>
          </>
        )}
      </span>
      <button
        type="button"
        aria-label={isCrash ? "After the crash" : "Next event"}
        title="Next event (.)"
        onClick={() => goAlong(eventTimes.peek(), "next")}
      >
        {isCrash && "After"}
        <Icon name="closed" />
      </button>
    </div>
  );
}
