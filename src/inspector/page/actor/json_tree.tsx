/**
 * A JSON value as a tree that can be unfolded, with recent changes marked.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { Change, Json } from "../../watch/frame.ts";
import { FoldLink, Link } from "../shell/buttons.tsx";
import { countText } from "../words/durations.ts";
import {
  changeText,
  entriesOf,
  foldedOf,
  kindOf,
  summaryOf,
} from "./json_text.ts";

/** Entries of one value that are shown at first: the 100 that a node sends, and the placeholder that counts the rest. */
const entriesMax = 101;

/** Larger values are folded at first. */
const openEntriesMax = 12;

interface JsonTreeProps {
  readonly value: Json;
  /** What changed just now. */
  readonly changes?: readonly Change[] | undefined;
  /** Shown on the right of an entry at the top. */
  readonly beside?: (key: string) => JSX.Element | null;
}

export function JsonTree(
  { value, changes = [], beside }: JsonTreeProps,
): JSX.Element {
  const entries = entriesOf(value);
  if (!entries) return <Leaf value={value} />;
  if (entries.length === 0) return <p class="hint">Empty</p>;
  return <Entries value={value} depth={0} changes={changes} beside={beside} />;
}

interface EntriesProps {
  readonly value: Json;
  readonly depth: number;
  readonly changes: readonly Change[];
  readonly beside?: JsonTreeProps["beside"] | undefined;
}

function Entries(
  { value, depth, changes, beside }: EntriesProps,
): JSX.Element {
  const shown = useSignal(entriesMax);
  const entries = entriesOf(value) ?? [];
  const left = entries.length - shown.value;
  return (
    <ul class="json bare">
      {entries.slice(0, shown.value).map(([key, inner]) => (
        <li key={key}>
          <Entry
            label={key}
            value={inner}
            depth={depth}
            changes={changes.filter((change) => isAt(key, change))}
          />
          {beside?.(key)}
        </li>
      ))}
      {left > 0 && (
        <li>
          <Link onClick={() => shown.value += entriesMax}>
            {countText(left)} more
          </Link>
        </li>
      )}
    </ul>
  );
}

/** In a list, another entry has taken the position of one that was removed. */
function isAt(key: string, { path, after }: Change): boolean {
  return path[0] === key && (path.length > 1 || after !== undefined);
}

interface EntryProps extends EntriesProps {
  readonly label: string;
}

function Entry({ label, value, depth, changes }: EntryProps): JSX.Element {
  const entries = entriesOf(value);
  const isOpen = useSignal(
    depth === 0 && (entries?.length ?? 0) <= openEntriesMax,
  );
  if (!entries || entries.length === 0) {
    return (
      <span class="json-entry">
        <span class="json-key">{label}</span>
        <Leaf
          value={value}
          change={changes.find(({ path }) => path.length === 1)}
        />
      </span>
    );
  }
  return (
    <details
      open={isOpen.value}
      onToggle={({ currentTarget }) => isOpen.value = currentTarget.open}
    >
      <summary class="clipped">
        <span class="json-key">{label}</span>
        <span class={changes.length > 0 ? "changed" : "json-summary"}>
          {summaryOf(value)}
        </span>
      </summary>
      {isOpen.value && (
        <Entries
          value={value}
          depth={depth + 1}
          changes={changes.map((change) => ({
            ...change,
            path: change.path.slice(1),
          }))}
        />
      )}
    </details>
  );
}

interface LeafProps {
  readonly value: Json;
  readonly change?: Change | undefined;
}

/** A long text is folded. */
function Leaf({ value, change }: LeafProps): JSX.Element {
  const isOpen = useSignal(false);
  const text = summaryOf(value);
  const folded = foldedOf(text);
  return (
    <span class={`json-leaf json-${kindOf(value)}`}>
      {change?.before !== undefined && <Before value={change.before} />}
      <span class={change ? "changed" : ""}>
        {isOpen.value ? text : folded ?? text}
      </span>
      {folded !== undefined && (
        <FoldLink isOpen={isOpen}>
          {isOpen.value ? "less" : "more"}
        </FoldLink>
      )}
    </span>
  );
}

/** The former value. */
export function Before({ value }: { readonly value: Json }): JSX.Element {
  return <del class="before">{changeText(value)}</del>;
}
