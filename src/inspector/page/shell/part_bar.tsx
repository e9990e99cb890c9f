/**
 * Switches between the parts of the page on a phone.
 *
 * @module
 */
import type { JSX } from "preact";
import { ProblemCount } from "../problems/problem_count.tsx";
import { isNode } from "../problems/problem_state.ts";
import { QuietButton } from "./buttons.tsx";
import { Icon, type IconName } from "./icons.tsx";
import { type Part, part } from "./places.ts";

const parts: readonly (readonly [Part, string, IconName])[] = [
  ["actors", "Actors", "list"],
  ["chart", "Chart", "machine"],
  ["events", "Events", "history"],
  ["cluster", "Cluster", "cluster"],
  ["problems", "Problems", "lost"],
  ["recent", "Recent", "search"],
];

export function PartBar(): JSX.Element {
  const shown = parts.filter(([id]) =>
    isNode.value || id !== "problems" && id !== "recent"
  );
  return (
    <nav class="part-bar" aria-label="Parts of the page">
      {shown.map(([id, label, icon]) => (
        <QuietButton
          key={id}
          aria-current={part.value === id ? "page" : undefined}
          onClick={() => part.value = id}
        >
          <Icon name={icon} />
          {label}
          {id === "problems" && <ProblemCount />}
        </QuietButton>
      ))}
    </nav>
  );
}
