/**
 * One recent event, with the chart of its actor in the state that the event met, and the way that it took.
 *
 * @module
 */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import { activeStates } from "../../chart/state_tree.ts";
import { eventText } from "../../chart/trigger.ts";
import type { StateValue } from "../../watch/frame.ts";
import { actorText, detailLines, printable } from "../../watch/recent.ts";
import { LitChart } from "../chart/chart.tsx";
import { NoChart } from "../chart/chart_view.tsx";
import type { Lit } from "../chart/lit.ts";
import { useLoadedChart } from "../chart/use_chart.ts";
import { durableTypes, keyedTypes } from "../durable/type_state.ts";
import { about, otherNode } from "../model.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { fragmentOf, type Place } from "../shell/fragment_text.ts";
import { Icon } from "../shell/icons.tsx";
import { timeText } from "../words/durations.ts";
import { HowToGetDetails } from "./recent_nodes.tsx";
import { Outcome } from "./recent_rows.tsx";
import { type Found, idOf, openEvent } from "./recent_state.ts";

/** `event` is undefined if a link names one that the search no longer finds. With `isBrief`, its node keeps no details. */
export function RecentDetail(
  { event, isBrief }: {
    readonly event: Found | undefined;
    readonly isBrief: boolean;
  },
): JSX.Element {
  return (
    <section class="recent-detail chart-pane" aria-label="Selected event">
      <header class="actor-head">
        <div>
          <h2>
            {event
              ? printable(actorText(event))
              : "This event is no longer listed"}
          </h2>
          {event && (
            <p>
              <span>{timeText(event.atMs)} on {event.node}</span>
              {event.chart !== undefined && (
                <a href={fragmentOf(placeOf(event))}>Open the actor</a>
              )}
            </p>
          )}
        </div>
        <QuietButton aria-label="Close" onClick={() => openEvent(undefined)}>
          <Icon name="close" />
        </QuietButton>
      </header>
      {event && (
        <>
          <div class="recent-facts mono">
            <strong>{printable(eventText(event.type))}</strong>{" "}
            <Outcome event={event} />
            <div class="hint">{printable(event.payload) || "No payload"}</div>
            <Details event={event} />
          </div>
          {event.advice && <p class="recent-note">{printable(event.advice)}</p>}
          {isBrief && (
            <p class="recent-note hint">
              <HowToGetDetails />
            </p>
          )}
          <ChartThen key={idOf(event)} event={event} />
        </>
      )}
    </section>
  );
}

function Details({ event }: { readonly event: Found }): JSX.Element | null {
  const sends = (event.sends ?? []).map((text) => `sent: ${text}`);
  const lines = [...detailLines(event), ...sends];
  if (lines.length === 0) return null;
  return (
    <ul class="bare" aria-label="Details" tabIndex={0}>
      {lines.map((line, at) => <li key={at}>{printable(line)}</li>)}
    </ul>
  );
}

function ChartThen({ event }: { readonly event: Found }): JSX.Element {
  const from = { node: otherNode(event.node) };
  const { chart, ...loading } = useLoadedChart(event.chart, from);
  const lit = useMemo(() => chart && litBy(event, chart), [chart]);
  if (event.chart === undefined) {
    return <p class="empty">There is no statechart for this event.</p>;
  }
  if (!chart || !lit) return <NoChart {...loading} />;
  const { actor: name, chart: chartKey, beforeValue: value } = event;
  return <LitChart {...{ name, chartKey, chart, value, lit, from }} />;
}

function litBy(event: Found, chart: ChartNode): Lit {
  const idsOf = (value: StateValue | undefined): string[] =>
    activeStates(chart, value).map(({ id }) => id);
  const active = new Set(idsOf(event.beforeValue)), none = new Set<string>();
  const entered = idsOf(event.afterValue).filter((id) => !active.has(id));
  return {
    active,
    taken: new Set(event.taken),
    trail: none,
    refused: new Set(event.refused),
    focus: new Set([...event.taken ?? [], ...event.refused ?? []]),
    next: { transitions: none, states: new Set(entered) },
    ...event.outcome === "failed" && { crash: {} },
    timers: new Map(),
  };
}

/** Where the page shows the actor live. The child of a key has no view, so it leads to the key. */
function placeOf({ node, actor, chart }: Found): Place {
  const [name, key] = actor.split("/");
  const type = [...keyedTypes.value, ...durableTypes.value ?? []].find((type) =>
    type.name === name
  );
  if (!type) {
    return { node: otherNode(node), path: `${about.value?.program}/${actor}` };
  }
  // A key may have slashes too. Each node has its own numbers after the `~`.
  const isKey = chart?.split("~")[0] === type.chart?.split("~")[0];
  return { durable: isKey ? actor : `${name}/${key}` };
}
