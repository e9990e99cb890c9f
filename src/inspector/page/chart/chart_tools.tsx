/**
 * Buttons that change how a chart is shown.
 *
 * @module
 */
import type { Signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import type { StateTree } from "../../chart/state_tree.ts";
import type { Command } from "../shell/commands.ts";
import { mode } from "./chart_state.ts";
import type { Drawing } from "./drawing.ts";
import { inactiveParts } from "./fold.ts";
import type { Way } from "./graph.ts";
import type { Lit } from "./lit.ts";
import { fit, type Sight } from "./sight.ts";

const icons = {
  follow:
    "M8 2.5v2M8 11.5v2M2.5 8h2M11.5 8h2M8 5.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5z",
  fold:
    "M3 5.5h10M3 10.5h10M8 1.5v2.5L6.5 3M8 4l1.5-1M8 14.5V12l-1.5 1M8 12l1.5 1",
  direction: "M3 4h7a3 3 0 0 1 3 3v5M10.5 9.5 13 12l2-2.5",
  fit: "M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3",
  full: "M9.5 2.5h4v4M13.5 2.5 9 7M6.5 13.5h-4v-4M2.500 13.500 7 9",
} as const;

export interface ToolsProps {
  readonly tree: StateTree;
  readonly lit: Lit;
  readonly drawing: Drawing;
  readonly sight: Sight;
  readonly direction: Signal<Way["direction"]>;
  readonly folded: Signal<ReadonlySet<string>>;
}

/** A button, which is also a command of the page. */
interface ChartTool extends Command {
  readonly icon: keyof typeof icons;
  /** Missing if the icon is enough. */
  readonly label?: string;
  readonly isPressed?: boolean;
}

export function toolsOf(
  { sight, drawing, direction, folded, tree, lit }: ToolsProps,
): readonly ChartTool[] {
  const isDown = direction.value === "DOWN";
  const parts = inactiveParts(tree, lit.active);
  const isFolded = [...parts].every((id) => folded.value.has(id));
  return [
    {
      icon: "follow",
      label: "Follow",
      name: "Keep the active states in view",
      isPressed: mode.value === "follow",
      run: () => mode.value = "follow",
    },
    ...parts.size > 0
      ? [{
        icon: "fold" as const,
        label: isFolded ? "Unfold" : "Fold",
        name: isFolded ? "Open all parts" : "Fold inactive parts",
        key: "z",
        run: () => folded.value = isFolded ? new Set() : parts,
      }]
      : [],
    {
      icon: "direction",
      label: isDown ? "Vertical" : "Horizontal",
      name: "Turn the chart",
      key: "d",
      run: () => {
        // An overview chooses its own direction, so only the details can turn.
        sight.overviewIn.value = undefined;
        direction.value = isDown ? "RIGHT" : "DOWN";
      },
    },
    {
      icon: "fit",
      label: `${Math.round(sight.view.value.scale * 100)} %`,
      name: "Show the whole chart",
      key: "f",
      run: () => fit(sight, drawing),
    },
    { icon: "full", name: "Full screen", key: "F", run: showFullScreen },
  ];
}

export function ChartTools(
  { tools, children }: {
    readonly tools: readonly ChartTool[];
    readonly children: ComponentChildren;
  },
): JSX.Element {
  return (
    <div class="chart-tools" role="group" aria-label="View">
      {tools.map(({ icon, label, name, key, isPressed, run }) => (
        <button
          type="button"
          key={icon}
          class={`quiet tool-${icon}`}
          title={key ? `${name} (${key})` : name}
          aria-label={label === undefined ? name : undefined}
          aria-pressed={isPressed}
          onClick={run}
        >
          <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
            <path d={icons[icon]} />
          </svg>
          {label}
        </button>
      ))}
      {children}
    </div>
  );
}

/** Gives the whole screen to the chart or the subtree, or takes it back. */
export function showFullScreen(): void {
  const pane = document.querySelector(".chart");
  if (document.fullscreenElement) document.exitFullscreen();
  else pane?.requestFullscreen();
}
