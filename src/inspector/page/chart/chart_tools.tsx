/**
 * Buttons that change how a chart is shown.
 *
 * @module
 */
import type { Signal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import type { StateTree } from "../../chart/state_tree.ts";
import type { Command } from "../shell/commands.ts";
import { Icon, type IconName } from "../shell/icons.tsx";
import { mode } from "./chart_state.ts";
import type { Drawing } from "./drawing.ts";
import { inactiveParts } from "./fold.ts";
import type { Way } from "./graph.ts";
import type { Lit } from "./lit.ts";
import { fit, type Sight } from "./sight.ts";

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
  readonly icon: IconName;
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
          <Icon name={icon} />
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
