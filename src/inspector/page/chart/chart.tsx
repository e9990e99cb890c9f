/**
 * The statechart of a machine, with its active states.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import { initialValue, StateTree } from "../../chart/state_tree.ts";
import type { ActorRow, StateValue } from "../../watch/frame.ts";
import { detail, fired } from "../model.ts";
import { Link } from "../shell/buttons.tsx";
import { playhead } from "../timeline/playhead.ts";
import {
  crashShown,
  history,
  stepsShown,
  valueShown,
} from "../timeline/steps.ts";
import { ChartPane } from "./chart_pane.tsx";
import { mode, preview } from "./chart_state.ts";
import { foldedFirst } from "./fold.ts";
import type { Way } from "./graph.ts";
import { type Lit, litOf, unfoldedBy } from "./lit.ts";
import { useSight } from "./sight.ts";
import { StateList } from "./state_list.tsx";
import type { ChartOrigin } from "./use_chart.ts";
import { useDrawing } from "./use_drawing.ts";

/** Steps this close to the shown one belong to it, because an event can cause others at once, in ms. */
const togetherMs = 10;

export function Chart(
  { row, chart }: { readonly row: ActorRow; readonly chart: ChartNode },
): JSX.Element {
  const { name, value } = row, lit = useLit(row, chart);
  return <LitChart chartKey={row.chart!} {...{ name, chart, value, lit }} />;
}

/** A chart with the given highlights. `from` is as for `ChartPane`. */
export function LitChart({ name, chartKey, chart, value, lit, from }: {
  readonly name: string;
  readonly chartKey: string;
  readonly chart: ChartNode;
  readonly value: StateValue | undefined;
  readonly lit: Lit;
  readonly from?: ChartOrigin;
}): JSX.Element {
  const tree = useMemo(() => new StateTree(chart), [chart]);
  const direction = useSignal<Way["direction"]>("DOWN");
  const folded = useSignal(
    useMemo(() => foldedFirst(tree, unfoldedBy(tree, lit)), []),
  );
  useLayoutEffect(() => {
    mode.value = "follow";
  }, []);
  const activeIds = [...lit.active].join("\n");
  // A part opens when it becomes active, and never closes by itself.
  useEffect(() => {
    const open = [...folded.value].filter((id) => !lit.active.has(id));
    if (open.length < folded.value.size) folded.value = new Set(open);
  }, [activeIds]);
  const { drawing, hasFailed, retry } = useDrawing(chart, {
    direction: direction.value,
    folded: folded.value,
  });
  const sight = useSight();
  if (drawing) {
    return (
      <ChartPane
        {...{ name, chartKey, from }}
        {...{ tree, lit, drawing, sight, direction, folded }}
      />
    );
  }
  if (!hasFailed) {
    return <p class="empty" aria-busy="true">Drawing the chart…</p>;
  }
  return (
    <div class="chart-undrawn">
      <p>
        This chart could not be laid out. <Link onClick={retry}>Retry</Link>
      </p>
      <StateList chart={chart} value={value} />
    </div>
  );
}

/** Everything highlighted at the shown moment. The object stays the same while nothing changes. */
function useLit(row: ActorRow, chart: ChartNode): Lit {
  const steps = stepsShown.value;
  const isPast = playhead.value !== undefined;
  const hasCrashed = row.status === "error" && !isPast;
  const crash = crashShown.value ??
    (hasCrashed ? history.value?.crashes.at(-1) : undefined);
  const last = steps.at(-1);
  const taken = isPast
    ? steps.filter(({ atMs }) => last!.atMs - atMs < togetherMs)
      .flatMap(({ fired = [] }) => fired)
    : fired.value;
  const lit = litOf(chart, {
    value: crash ? crash.value : valueShown.value ?? valueAfterRestart(chart),
    taken,
    timers: detail.value?.timers ?? [],
    crash,
    steps,
    preview: preview.value,
  });
  const text = JSON.stringify(
    lit,
    (_, value) =>
      value instanceof Set || value instanceof Map ? [...value] : value,
  );
  return useMemo(() => lit, [chart, text]);
}

/** The states at the shown moment if the actor was restarted then, even if nobody watched. */
function valueAfterRestart(chart: ChartNode): StateValue | undefined {
  const isRestart = history.value?.restarts.some(({ atMs }) =>
    atMs === playhead.value
  );
  return isRestart ? initialValue(chart) : undefined;
}
