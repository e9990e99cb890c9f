/**
 * Chooses which parallel region a small screen shows.
 *
 * @module
 */
import type { JSX } from "preact";
import type { Drawing, DrawnState } from "./drawing.ts";
import type { Lit } from "./lit.ts";

/** Panes that are narrower show one region at a time, in px. */
const narrowPx = 500;

/** The outermost active regions, if the pane is too narrow for all of them. */
export function regionsIn(
  { states }: Drawing,
  { active, focus }: Lit,
  widthPx: number,
): readonly DrawnState[] {
  // The transitions in focus may lie in any region.
  if (widthPx >= narrowPx || focus?.size) return [];
  const regions = states.filter(({ node, parent }) =>
    parent?.type === "parallel" && active.has(node.id)
  );
  return regions.filter(({ parent }) => parent === regions[0]!.parent);
}

export function Regions(
  { regions, shown, lit, choose }: {
    readonly regions: readonly DrawnState[];
    readonly shown: DrawnState;
    readonly lit: Lit;
    readonly choose: (region: DrawnState) => void;
  },
): JSX.Element {
  return (
    <div class="segments chart-regions" role="group" aria-label="Regions">
      {regions.map((region) => {
        const { id, key, states } = region.node;
        const state = states.find((one) => lit.active.has(one.id));
        return (
          <button
            type="button"
            key={id}
            aria-pressed={region === shown}
            onClick={() => choose(region)}
          >
            {key} <strong>{state?.key}</strong>
          </button>
        );
      })}
    </div>
  );
}
