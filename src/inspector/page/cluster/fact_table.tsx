/**
 * A table that scrolls.
 *
 * @module
 */
import type { JSX } from "preact";
import { Link } from "../shell/buttons.tsx";
import { countText } from "../words/durations.ts";
import { StateMark } from "./state_mark.tsx";

/** Without rows, it shows `none`. `more` is the number of rows that are left out. */
export function FactTable(
  { label, columns, rows, more, none = "Nothing matches." }: {
    readonly label: string;
    readonly columns: readonly string[];
    readonly rows: readonly JSX.Element[];
    readonly more: number;
    readonly none?: string;
  },
): JSX.Element {
  return (
    <div class="fact-table" role="region" aria-label={label} tabIndex={0}>
      <table>
        <thead>
          <tr>
            {columns.map((name) => <th key={name} scope="col">{name}</th>)}
          </tr>
        </thead>
        <tbody>{rows}</tbody>
      </table>
      {rows.length === 0 && <p class="hint">{none}</p>}
      {more > 0 && (
        <p class="hint">{countText(more)} more. Search to find them.</p>
      )}
    </div>
  );
}

/** A name, as a link if `go` is set. */
export function NameCell(
  { name, title, go }: {
    readonly name: string;
    readonly title?: string;
    readonly go: (() => void) | undefined;
  },
): JSX.Element {
  return (
    <td class="mono" title={title}>
      {go ? <Link onClick={go}>{name}</Link> : name}
    </td>
  );
}

export function StateCell(
  { state, words = state }: {
    readonly state: string;
    readonly words?: string;
  },
): JSX.Element {
  return (
    <td>
      <span class={`state-text state-${state}`}>
        <StateMark state={state} />
        {words}
      </span>
    </td>
  );
}
