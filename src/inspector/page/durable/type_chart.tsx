/**
 * The chart of a type of durable actors, which shows where they pile up. The buttons below it have the same numbers.
 *
 * @module
 */
import type { JSX } from "preact";
import { useMemo } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import { activeStates, StateTree } from "../../chart/state_tree.ts";
import type { DurableOldest, DurableType } from "../../watch/durable.ts";
import type { DrawnState } from "../chart/drawing.ts";
import { DrawingParts } from "../chart/drawing_svg.tsx";
import { foldedFirst } from "../chart/fold.ts";
import type { Lit } from "../chart/lit.ts";
import { useChart } from "../chart/use_chart.ts";
import { useDrawing } from "../chart/use_drawing.ts";
import { countText, durationText } from "../words/durations.ts";
import { stateValueOf } from "./state_value.ts";
import { type Pile, pilesOf } from "./piles.ts";
import { nowSlow } from "../shell/ticks.ts";

/** The chart shrinks to fit. Below this scale its numbers would be unreadable, so it scrolls. */
const scaleMin = 0.75;

const none: ReadonlySet<string> = new Set();
const unlit: Lit = {
  active: none,
  taken: none,
  trail: none,
  timers: new Map(),
};

interface TypeChartProps {
  readonly type: DurableType;
  readonly oldest: DurableOldest | undefined;
  /** Lists the actors with these state values. */
  readonly choose: (values: readonly string[], isStuck: boolean) => void;
}

export function TypeChart(props: TypeChartProps): JSX.Element | null {
  const { type } = props;
  const chart = useChart(type.chart);
  // Its place is reserved, so that the list doesn't move when the chart is drawn.
  return type.counts.some(({ value }) => value !== "")
    ? (
      <div class="durable-chart" aria-hidden="true" tabIndex={-1}>
        {chart && <CountedChart {...props} chart={chart} />}
      </div>
    )
    : null;
}

function CountedChart(
  { type, oldest, choose, chart }: TypeChartProps & {
    readonly chart: ChartNode;
  },
): JSX.Element | null {
  const tree = useMemo(() => new StateTree(chart), [chart]);
  const folded = useMemo(() => foldedFirst(tree, none), [tree]);
  const { drawing } = useDrawing(chart, { direction: "RIGHT", folded });
  if (!drawing) return null;
  const { width, height, states } = drawing;
  const piles = pilesOf(
    type,
    oldest,
    (value) => activeStates(chart, stateValueOf(chart, value)),
  );
  return (
    <svg
      class="drawing"
      style={{
        maxWidth: `${width}px`,
        maxHeight: `${height}px`,
        minWidth: `${width * scaleMin}px`,
        minHeight: `${height * scaleMin}px`,
      }}
      viewBox={`0 0 ${width} ${height}`}
    >
      <DrawingParts drawing={drawing} tree={tree} lit={unlit} />
      {states.filter(({ inside }) => inside !== "open").map((state) => (
        <Count
          key={state.node.id}
          state={state}
          pile={piles.get(state.node)}
          choose={choose}
        />
      ))}
    </svg>
  );
}

function Count(
  { state: { x, y, width, height }, pile, choose }:
    & Pick<TypeChartProps, "choose">
    & { readonly state: DrawnState; readonly pile: Pile | undefined },
): JSX.Element | null {
  if (!pile) return null;
  const { count, stuck, oldest } = pile;
  const values = [...pile.values],
    all = countText(count),
    right = x + width + 8;
  return (
    <g class="durable-pile">
      <g onClick={() => choose(values, false)}>
        <rect
          x={x}
          y={y}
          width={width}
          height={height}
          rx={9}
          class="durable-place"
        />
        <Badge kind="all" text={all} right={right} y={y} />
        {oldest && (
          <Badge
            kind="oldest"
            text={`oldest ${durationText(nowSlow.value - oldest.changedAtMs)}`}
            right={right}
            y={y + height + 3}
          />
        )}
      </g>
      {stuck > 0 && (
        <g onClick={() => choose(values, true)}>
          <Badge
            kind="stuck"
            text={`${countText(stuck)} stuck`}
            right={right - widthOf(all) - 3}
            y={y}
          />
        </g>
      )}
    </g>
  );
}

function Badge(
  { kind, text, right, y }: {
    readonly kind: "all" | "stuck" | "oldest";
    readonly text: string;
    readonly right: number;
    readonly y: number;
  },
): JSX.Element {
  const widthPx = widthOf(text);
  return (
    <g class={`durable-count ${kind}`}>
      <rect
        x={right - widthPx}
        y={y - 9}
        width={widthPx}
        height={17}
        rx={8.5}
      />
      <text x={right - widthPx / 2} y={y + 3.5}>{text}</text>
    </g>
  );
}

function widthOf(text: string): number {
  return 12 + 6.7 * text.length;
}
