/**
 * The postponed events that match a search of recent events, and still wait.
 *
 * @module
 */
import type { JSX } from "preact";
import { postponedText, type RecentAnswer } from "../../watch/recent.ts";
import { nowSlow } from "../shell/ticks.ts";
import { spanText } from "../words/durations.ts";

export function WaitingNow(
  { nodes }: Pick<RecentAnswer, "nodes">,
): JSX.Element | null {
  const rows = nodes.flatMap((it) =>
    "unknown" in it ? [] : (it.postponed ?? []).map((each) => ({
      node: it.node,
      text: postponedText(each),
      sinceMs: each.sinceMs + it.shiftMs,
    }))
  );
  if (rows.length === 0) return null;
  return (
    <section class="recent-waiting" aria-label="Waiting now" tabIndex={0}>
      <h3>Waiting now</h3>
      {rows.map(({ node, text, sinceMs }) => (
        <p key={`${node} ${text}`}>
          <span class="mono">{text}</span>{" "}
          <span class="hint">
            on {node}, for {spanText(nowSlow.value - sinceMs)}
          </span>
        </p>
      ))}
    </section>
  );
}
