/**
 * A drawing as SVG elements.
 *
 * @module
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import type { StateTree } from "../../chart/state_tree.ts";
import type { ChartTrigger } from "../../chart/trigger.ts";
import type { ActorTimer } from "../../watch/frame.ts";
import { nowMs } from "../model.ts";
import { playhead } from "../timeline/playhead.ts";
import { headPath, linePath } from "./course.ts";
import type { Box, DrawnArrow } from "./drawing.ts";
import { DrawnLine } from "./drawn_line.tsx";
import { type DrawingProps, StateBox } from "./drawn_state.tsx";
import { arrowClasses } from "./lit.ts";
import { labelHeight, labelPadding } from "./measures.ts";
import { spokenTransition } from "./spoken.ts";

/** Everything in a drawing. Labels come last, because they interrupt the arrows. */
export function DrawingParts(props: DrawingProps): JSX.Element {
  const { drawing: { states, rings, arrows }, use } = props;
  const isFaint = ({ from, to }: DrawnArrow) =>
    use?.near && !(use.near.has(from) && use.near.has(to));
  const isOpen = ({ inside }: { readonly inside: string }) => inside === "open";
  const classesOf = (arrow: DrawnArrow) =>
    `${arrowClasses(arrow, props.lit)} ${isFaint(arrow) ? "faint" : ""}`;
  return (
    <>
      {states.filter(isOpen).map((state) => (
        <StateBox key={state.node.id} {...props} state={state} />
      ))}
      {rings.map(({ x, y, width }) => (
        <circle
          key={`${x} ${y}`}
          class="any"
          cx={x + width / 2}
          cy={y + width / 2}
          r={width / 2 - 1}
        >
          <title>From any state in this one</title>
        </circle>
      ))}
      {arrows.map((arrow) => (
        <g key={arrow.id} class={`chart-arrow ${classesOf(arrow)}`}>
          {props.drawing.isOverview && (
            <title>{spokenAll(arrow.transitions, props.tree)}</title>
          )}
          <path class="line" pathLength={1} d={linePath(arrow.points)} />
          <path class="head" d={headPath(arrow.points)} />
        </g>
      ))}
      {states.filter((state) => !isOpen(state)).map((state) => (
        <StateBox key={state.node.id} {...props} state={state} />
      ))}
      {arrows.map((arrow) => (
        <Label
          key={arrow.id}
          {...props}
          arrow={arrow}
          classes={classesOf(arrow)}
        />
      ))}
    </>
  );
}

function Label(
  { arrow, classes, tree, lit, use }: DrawingProps & {
    readonly arrow: DrawnArrow;
    readonly classes: string;
  },
): JSX.Element | null {
  const { label, transitions } = arrow;
  if (!label) return null;
  const { x, y, width, height, lines } = label;
  const { trigger } = transitions[0]!;
  const event = transitions.length === 1 && trigger.type === "event"
    ? trigger.event
    : undefined;
  const timer = transitions.map(({ id }) => lit.timers.get(id))
    .find((timer) => timer !== undefined);
  return (
    <g
      class={`chart-label ${classes} ${event === undefined ? "" : "event"}`}
      onClick={event !== undefined && use && classes.includes("possible")
        ? () => use.onEvent(event)
        : undefined}
    >
      <title>{spokenAll(transitions, tree)}</title>
      <rect class="ground" x={x} y={y} width={width} height={height} rx={8} />
      {timer && (
        <TimerBar
          key={timer.atMs}
          timer={timer}
          trigger={trigger}
          label={label}
        />
      )}
      {lines.map((line, at) => (
        <DrawnLine
          key={at}
          line={line}
          x={x + labelPadding + (width - 2 * labelPadding - line.width) / 2}
          y={y +
            (at === 0 ? 15 : labelHeight.first + at * labelHeight.more - 6)}
        />
      ))}
    </g>
  );
}

function spokenAll(
  transitions: DrawnArrow["transitions"],
  tree: StateTree,
): string {
  return transitions.map((one) => spokenTransition(one, tree)).join("\n");
}

/** Fills until the timer fires, if its whole time is known. */
function TimerBar(
  { timer, trigger, label: { x, y, width, height } }: {
    readonly timer: ActorTimer;
    readonly trigger: ChartTrigger;
    readonly label: Box;
  },
): JSX.Element | null {
  const [style] = useState(() => {
    if (trigger.type !== "after") return undefined;
    const { delay, delayMs = delay } = trigger;
    if (typeof delayMs !== "number") return undefined;
    const passedMs = delayMs - (timer.atMs - nowMs());
    return {
      animation: `chart-wait ${delayMs}ms linear ${-passedMs}ms both`,
      animationPlayState: playhead.peek() === undefined ? "running" : "paused",
    };
  });
  if (!style) return null;
  return (
    <rect
      class="timer"
      style={style}
      x={x + 7}
      y={y + height - 2.5}
      width={width - 14}
      height={2}
    />
  );
}
