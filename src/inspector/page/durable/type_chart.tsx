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
import { paddingX } from "../chart/measures.ts";
import { useChart } from "../chart/use_chart.ts";
import { useDrawing } from "../chart/use_drawing.ts";
import { countText, durationText } from "../words/durations.ts";
import { stateValueOf } from "./state_value.ts";
import { type Pile, pilesOf } from "./piles.ts";
import { totalsOf } from "./type_state.ts";
import { isNarrow } from "../shell/narrow.ts";
import { nowSlow } from "../shell/ticks.ts";

/** The chart grows or shrinks to fill its box. Below the smaller scale its numbers would be unreadable, so it scrolls. */
const scaleMin = 0.75, scaleMax = 1.25;

/** The mark of an initial state reaches beyond the drawing by this much, in px. */
const startPx = 10;

/** The numbers at the bottom of a state, in px: a row of badges, and the age of the oldest actor below it. */
const footerHeight = 40, badgeHeight = 17, badgeGap = 4;

/** Fits `oldest 59 min`, in px. */
const ageWidth = 76;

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
  return !type.isFunction && type.counts.some(({ value }) => value !== "")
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
  const footerWidth = footerWidthOf(type);
  const footer = useMemo(
    () => ({ width: footerWidth, height: footerHeight }),
    [footerWidth],
  );
  const direction = isNarrow.value ? "DOWN" : "RIGHT";
  const { drawing } = useDrawing(chart, { direction, folded, footer });
  if (!drawing) return null;
  const { states } = drawing;
  const width = drawing.width + startPx, height = drawing.height + startPx;
  const piles = pilesOf(
    type,
    oldest,
    (value) => activeStates(chart, stateValueOf(chart, value)),
  );
  return (
    <svg
      class="drawing"
      style={{
        maxWidth: `${width * scaleMax}px`,
        maxHeight: `min(${height * scaleMax}px, 60vh)`,
        minWidth: `${width * scaleMin}px`,
        minHeight: `${height * scaleMin}px`,
      }}
      viewBox={`${-startPx} ${-startPx} ${width} ${height}`}
    >
      <DrawingParts drawing={drawing} tree={tree} lit={unlit} />
      {states.filter(({ node, inside }) => inside !== "open" && !node.history)
        .map((state) => (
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
): JSX.Element {
  const left = x + paddingX, top = y + height - footerHeight - 3;
  if (!pile) return <text x={left} y={top + 12.5}>no actors</text>;
  const { count, stuck, oldest } = pile;
  const values = [...pile.values], all = countText(count);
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
        <Badge kind="all" text={all} x={left} y={top} />
        {oldest && (
          <text x={left} y={top + badgeHeight + 15}>
            oldest {durationText(nowSlow.value - oldest.changedAtMs)}
          </text>
        )}
      </g>
      {stuck > 0 && (
        <g onClick={() => choose(values, true)}>
          <Badge
            kind="stuck"
            text={stuckText(stuck)}
            x={left + widthOf(all) + badgeGap}
            y={top}
          />
        </g>
      )}
    </g>
  );
}

function Badge(
  { kind, text, x, y }: {
    readonly kind: "all" | "stuck";
    readonly text: string;
    readonly x: number;
    readonly y: number;
  },
): JSX.Element {
  const width = widthOf(text);
  return (
    <g class={`durable-count ${kind}`}>
      <rect x={x} y={y} width={width} height={badgeHeight} rx={8.5} />
      <text x={x + width / 2} y={y + 12.5}>{text}</text>
    </g>
  );
}

/** Wide enough for all actors of the type, so that the layout stays while they move between states. */
function footerWidthOf(type: DurableType): number {
  const { all, stuck } = totalsOf(type);
  const badges = widthOf(countText(all)) +
    (stuck > 0 ? badgeGap + widthOf(stuckText(stuck)) : 0);
  return Math.ceil(Math.max(ageWidth, badges)) + 2 * paddingX;
}

function stuckText(count: number): string {
  return `${countText(count)} stuck`;
}

function widthOf(text: string): number {
  return 12 + 6.7 * text.length;
}
