/**
 * Reads the texts of states, as the store has them.
 *
 * @module
 */
import type { ChartNode } from "../../chart/chart.ts";
import type { StateValue } from "../../watch/frame.ts";

/** Reverses `stateText` for a state of this chart. */
export function stateValueOf(chart: ChartNode, text: string): StateValue {
  // Each name follows that of the state around it, and parallel states follow each other.
  let rest = `${text}.`;
  const read = ({ type, states }: ChartNode): StateValue => {
    const count = type === "parallel" ? states.length : 1;
    const active: [string, StateValue][] = [];
    while (active.length < count) {
      // A name may contain the separators, so the longest wins.
      const [state] = states.filter(({ key }) =>
        rest.startsWith(`${key}.`) || rest.startsWith(`${key}, `)
      ).sort((a, b) => b.key.length - a.key.length);
      if (!state) break;
      rest = rest.slice(state.key.length).replace(/^(\.|, )/, "");
      active.push([state.key, read(state)]);
    }
    return Object.fromEntries(active);
  };
  return read(chart);
}
