/**
 * The statechart of the selected actor. Actors without one have a card.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect } from "preact/hooks";
import type { ActorRow, LifecycleEntry } from "../../watch/frame.ts";
import { node, past, selectedPath } from "../model.ts";
import { news, recording } from "../timeline/playhead.ts";
import { rowShown } from "../timeline/steps.ts";
import { timeText } from "../words/durations.ts";
import { ActorCard } from "./actor_card.tsx";
import { Chart } from "./chart.tsx";
import { warmUp } from "./drawings.ts";
import { type LoadedChart, useLoadedChart } from "./use_chart.ts";

export function ChartView(): JSX.Element {
  useEffect(warmUp, []);
  const row = rowShown.value;
  if (!row) return <NoActor />;
  if (row.chart === undefined) return <ActorCard row={row} />;
  // Another node can have a different chart with the same key.
  const place = `${node.value ?? ""} ${row.chart}`;
  return <MachineView key={place} row={row} chartKey={row.chart} />;
}

const endings: Partial<Record<LifecycleEntry["type"], string>> = {
  completed: "finished",
  stopped: "was stopped",
  crashed: "crashed",
};

function NoActor(): JSX.Element {
  const path = selectedPath.value;
  news.value;
  const last = (past.value ?? recording.value).lifecycle
    .findLast((entry) => entry.path === path);
  const ending = last && endings[last.type];
  return (
    <div class="empty">
      <strong>
        {path === undefined ? "Select an actor" : `${path} is not running`}
      </strong>
      {path !== undefined && (
        <span>
          {ending
            ? `It ${ending} at ${timeText(last.atMs)}.`
            : "Its chart appears when it starts."}
        </span>
      )}
    </div>
  );
}

function MachineView(
  { row, chartKey }: { readonly row: ActorRow; readonly chartKey: string },
): JSX.Element {
  const loaded = useLoadedChart(chartKey);
  if (!loaded.chart) return <NoChart {...loaded} />;
  return <Chart row={row} chart={loaded.chart} />;
}

export function NoChart({ hasFailed, retry }: LoadedChart): JSX.Element {
  if (!hasFailed) {
    return <p class="empty" aria-busy="true">Loading the chart…</p>;
  }
  return (
    <div class="empty">
      <strong>The chart could not be loaded</strong>
      <button type="button" onClick={retry}>
        Retry
      </button>
    </div>
  );
}
