/**
 * A drawn chart with its tools and its map.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useCallback, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { prepare } from "../send/send_state.ts";
import { addCommands } from "../shell/commands.ts";
import { shownChart } from "./chart_map.tsx";
import { mode } from "./chart_state.ts";
import { ChartTools, toolsOf, type ToolsProps } from "./chart_tools.tsx";
import type { Drawing, DrawnState } from "./drawing.ts";
import { DrawingParts } from "./drawing_svg.tsx";
import { domId } from "./drawn_state.tsx";
import { ExportMenu } from "./export_menu.tsx";
import { focusBoxes, type Lit } from "./lit.ts";
import { contains } from "./placed.ts";
import { Regions, regionsIn } from "./regions.tsx";
import { type Active, frame, reveal, update } from "./sight.ts";
import { stateAfter } from "./state_keys.ts";
import { ActiveStates } from "./state_list.tsx";
import type { ChartOrigin } from "./use_chart.ts";
import { useDrawing } from "./use_drawing.ts";
import { Viewport } from "./viewport.tsx";

interface ChartPaneProps extends ToolsProps {
  /** Name of the actor. */
  readonly name: string;
  readonly chartKey: string;
  /** Set if it isn't the chart of the selected actor. Clicks then send no events. */
  readonly from?: ChartOrigin | undefined;
}

export function ChartPane(props: ChartPaneProps): JSX.Element {
  const { name, chartKey, tree, lit, drawing: detailed, sight, folded } = props;
  const overviewIn = sight.overviewIn.value;
  // The detailed drawing stays until the overview is ready, and also if ELK can't lay that out.
  const { drawing = detailed } = useDrawing(
    tree.chart,
    overviewIn && { direction: "DOWN", folded: folded.value, overviewIn },
  );
  useLayoutEffect(() => {
    if (mode.value === "follow") sight.overviewIn.value = undefined;
  }, [mode.value]);
  const focused = useSignal<string | undefined>(undefined);
  /** Id of the state whose neighbours are shown. */
  const selected = useSignal<string | undefined>(undefined);
  const states = [...tree.nodes()].filter(({ id }) => lit.active.has(id));
  const current = drawing.states.some(({ node }) => node.id === focused.value)
    ? focused.value!
    : states.findLast(({ id }) =>
      drawing.states.some(({ node }) => node.id === id)
    )!.id;
  const region = useSignal<string | undefined>(undefined);
  const element = useRef<HTMLDivElement>(null);
  // The space that the send form takes from the pane counts too, because its preview can concern all regions.
  const widthPx = Math.max(
    sight.pane.value.width,
    element.current?.clientWidth ?? 0,
  );
  const regions = drawing.isOverview ? [] : regionsIn(drawing, lit, widthPx);
  const shown = regions.find(({ node }) => node.id === region.value) ??
    regions[0];
  const active = useMemo(
    () => activeIn(drawing, lit, shown),
    [drawing, lit, shown],
  );

  // Otherwise, the view stays if the active states are visible anyway.
  useLayoutEffect(() => update(sight, drawing, active, true), [drawing, shown]);
  useLayoutEffect(
    () => update(sight, drawing, active, false),
    [active, mode.value],
  );
  const onSize = useCallback(
    () => update(sight, drawing, active, true),
    [drawing, active],
  );

  const tools = toolsOf({ ...props, drawing });
  useLayoutEffect(() => addCommands(tools.filter(({ key }) => key)), [
    drawing,
    lit,
  ]);

  useLayoutEffect(() => {
    shownChart.value = { drawing, lit, sight };
    return () => shownChart.value = undefined;
  }, [drawing, lit]);

  useLayoutEffect(() => {
    if (drawing.isOverview) selected.value = undefined;
  }, [drawing]);
  const near = useMemo(() => {
    const id = selected.value;
    if (id !== undefined) return neighboursOf(drawing, id);
    if (!shown) return undefined;
    return new Set(
      drawing.states.filter((state) => contains(shown, state))
        .map(({ node }) => node.id),
    );
  }, [drawing, selected.value, shown]);
  const select = (id: string | undefined) => {
    if (id === selected.value) return;
    selected.value = id;
    if (id === undefined) {
      mode.value = "follow";
      return;
    }
    // A click in the overview leads to the details of that state.
    sight.overviewIn.value = undefined;
    const ids = neighboursOf(detailed, id);
    frame(sight, detailed.states.filter(({ node }) => ids.has(node.id)));
  };
  const fold = ({ node: { id } }: DrawnState) => {
    const isFolded = folded.value.has(id);
    folded.value = new Set(
      isFolded
        ? [...folded.value].filter((one) => one !== id)
        : [...folded.value, id],
    );
  };

  const onKey = (event: KeyboardEvent): boolean => {
    const target = event.target as Element;
    const isAtState = target.closest(".chart-state") !== null;
    const state = drawing.states.find(({ node }) => node.id === current)!;
    if (event.key === "Escape" && selected.value !== undefined) {
      select(undefined);
      return true;
    }
    if (isAtState && event.key === "Enter") {
      if (state.inside === "none") select(current);
      else if (state.parent) fold(state);
      return true;
    }
    const to = stateAfter(drawing, current, event.key, isAtState);
    if (to === undefined) return false;
    const viewport = event.currentTarget as HTMLElement;
    const element = to === null ? viewport : document.getElementById(domId(to));
    element?.focus();
    return true;
  };

  const parts = useMemo(() => (
    <DrawingParts
      drawing={drawing}
      tree={tree}
      lit={lit}
      use={{
        current,
        onFocus: (state, isByKeyboard) => {
          focused.value = state.node.id;
          if (isByKeyboard) reveal(sight, state);
        },
        onFold: fold,
        onEvent: props.from ? () => {} : prepare,
        ...(near && { near }),
      }}
    />
  ), [drawing, lit, current, near]);

  return (
    <div class="chart" ref={element}>
      {shown && regions.length > 1 && (
        <Regions
          {...{ regions, shown, lit }}
          choose={({ node }) => {
            region.value = node.id;
            mode.value = "follow";
          }}
        />
      )}
      <Viewport
        sight={sight}
        drawing={drawing}
        label={`Statechart of ${name}. Arrow keys move it, plus and minus zoom, Enter leads to its states.`}
        onSize={onSize}
        onKey={onKey}
        onClick={({ target }) => {
          const state = drawing.states.find(({ node, inside }) =>
            inside === "none" &&
            (target as Element).closest(`#${CSS.escape(domId(node.id))}`)
          );
          select(state?.node.id);
        }}
      >
        {parts}
      </Viewport>
      <ActiveStates name={name} states={states} />
      <ChartTools tools={tools}>
        <ExportMenu
          exported={{ drawing: detailed, tree, lit }}
          chartKey={chartKey}
          from={props.from}
        />
      </ChartTools>
    </div>
  );
}

/** The active states as they are drawn, only those in `region` if it is given. A folded state stands for those in it. */
function activeIn(
  drawing: Drawing,
  lit: Lit,
  region: DrawnState | undefined,
): Active {
  const drawn = drawing.states.filter(({ node }) => lit.active.has(node.id));
  const leaves = drawn.filter((state) =>
    state.inside !== "open" && (!region || contains(region, state))
  );
  const focus = focusBoxes(drawing, lit);
  if (focus.length > 0) return { leaves: [...leaves, ...focus], parts: [] };
  const isAround = (outer: DrawnState) =>
    leaves.every((leaf) => contains(outer, leaf));
  return {
    leaves,
    parts: drawn.filter((state) => state.parent && isAround(state))
      .reverse(),
  };
}

/** Ids of a state and of those with an arrow from or to it. */
function neighboursOf({ arrows }: Drawing, id: string): ReadonlySet<string> {
  const ends = arrows.filter(({ from, to }) => from === id || to === id)
    .flatMap(({ from, to }) => [from, to]);
  return new Set([id, ...ends]);
}
