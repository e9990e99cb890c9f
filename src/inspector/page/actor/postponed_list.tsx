/**
 * The events that the selected actor has postponed.
 *
 * @module
 */
import type { JSX } from "preact";
import { detail, nowMs } from "../model.ts";
import { nowFast } from "../shell/ticks.ts";
import { countText, spanText, timeText } from "../words/durations.ts";

export function PostponedList(): JSX.Element | null {
  const counts = detail.value?.postponed ?? [];
  if (counts.length === 0) return null;
  nowFast.value;
  return (
    <section class="panel-part" aria-label="Postponed">
      <h2>Postponed</h2>
      <ul class="next bare">
        {counts.map(({ type, count, sinceMs, child }) => (
          <li key={`${child} ${type}`} class="next-step">
            <span class="tally look">{countText(count)}</span>
            <span class="mono clipped" title={type}>{type}</span>
            <span class="next-result clipped" title={child}>
              {child && `in ${child}`}
            </span>
            <span class="hint" title={`Since ${timeText(sinceMs)}`}>
              {count > 1 && "oldest "}for {spanText(nowMs() - sinceMs)}
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
