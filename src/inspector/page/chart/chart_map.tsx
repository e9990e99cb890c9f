/**
 * A small picture of the chart with a frame around the visible part, if the pane doesn't show all of it.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import type { JSX, TargetedPointerEvent } from "preact";
import { innermost } from "../../chart/state_tree.ts";
import { countOf } from "../words/durations.ts";
import type { Drawing } from "./drawing.ts";
import type { Lit } from "./lit.ts";
import { change, type Sight } from "./sight.ts";
import { visibleIn } from "./view.ts";

interface ShownChart {
  readonly drawing: Drawing;
  readonly lit: Lit;
  readonly sight: Sight;
}

/** The chart in the pane, if there is one. */
export const shownChart: Signal<ShownChart | undefined> = signal(undefined);

/** Its largest size in px. */
const widthMax = 190, heightMax = 130;

export function ChartMap(): JSX.Element | null {
  if (!shownChart.value) return null;
  const { drawing, lit, sight } = shownChart.value;
  const { width, height, states } = drawing;
  const visible = visibleIn(sight.view.value, drawing, sight.pane.value);
  if (visible.width > width - 1 && visible.height > height - 1) return null;
  // A phone hides the pane while it shows another part of the page.
  if (visible.width <= 0 || visible.height <= 0) return null;
  const scale = Math.min(widthMax / width, heightMax / height);
  const onPointer = (event: TargetedPointerEvent<SVGSVGElement>) => {
    if (event.buttons !== 1) return;
    const { left, top } = event.currentTarget.getBoundingClientRect();
    const { pane, view: { value: { scale: zoom } } } = sight;
    change(sight, drawing, {
      scale: zoom,
      x: pane.value.width / 2 - (event.clientX - left) / scale * zoom,
      y: pane.value.height / 2 - (event.clientY - top) / scale * zoom,
    });
  };
  return (
    <section class="chart-map" aria-hidden="true">
      <h2>
        Map <span>{countOf(innermost(states[0]!.node).length, "state")}</span>
      </h2>
      <svg
        width={width * scale}
        height={height * scale}
        viewBox={`0 0 ${width} ${height}`}
        onPointerDown={onPointer}
        onPointerMove={onPointer}
      >
        {states.filter(({ parent }) => parent).map((state) => (
          <rect
            key={state.node.id}
            class={`${state.inside === "open" ? "open" : "leaf"} ${
              lit.active.has(state.node.id) ? "active" : ""
            }`}
            x={state.x}
            y={state.y}
            width={state.width}
            height={state.height}
            rx={2 / scale}
          />
        ))}
        <rect class="visible" {...visible} rx={3 / scale} />
      </svg>
    </section>
  );
}
