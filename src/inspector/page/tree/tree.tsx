/**
 * A tree of actors, of which only the lines in view are in the document.
 *
 * @module
 */
import { type ReadonlySignal, useSignal } from "@preact/signals";
import type { JSX, RefObject } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import { LongList } from "../list/long_list.tsx";
import { select, selected } from "../model.ts";
import { announce } from "../shell/announcements.ts";
import { part } from "../shell/places.ts";
import { stateOf } from "../words/state_text.ts";
import { moveOf } from "./tree_keys.ts";
import type { TreeLine } from "./tree_lines.ts";
import { TreeRow } from "./tree_row.tsx";
import { setOpen } from "./tree_state.ts";

interface TreeProps {
  readonly label: string;
  readonly lines: ReadonlySignal<readonly TreeLine[]>;
}

export function Tree({ label, lines }: TreeProps): JSX.Element {
  const all = lines.value;
  const reveal = useRef<(index: number) => void>(() => {});
  const place = usePlace(lines, reveal);
  return (
    <LongList
      items={all}
      kept={place.current}
      followed={place.chosen < 0
        ? undefined
        : { key: selected.value!, index: place.chosen }}
      reveal={reveal}
      outer={{
        class: "tree",
        role: "tree",
        "aria-label": label,
        onKeyDown: (event) => handleKey(event, all, place),
        onFocusIn: () => place.hasFocus.current = true,
        onFocusOut: () => place.hasFocus.current = false,
      }}
      row={(line, index, style) => (
        <TreeRow
          key={line.key}
          id={rowId(line)}
          line={line}
          style={style}
          isSelected={index === place.chosen}
          isCurrent={index === place.current}
          choose={() => choose(line, place)}
          toggle={() => {
            place.go(line);
            setOpen(line.key, !line.isOpen);
          }}
        />
      )}
    />
  );
}

interface Place {
  /** Index of the line that the keyboard is at, by default the first. */
  readonly current: number;
  /** Index of the selected actor, or -1. */
  readonly chosen: number;
  readonly go: (line: TreeLine) => void;
  readonly hasFocus: RefObject<boolean>;
}

/** Follows the selection, and keeps the focus on the current line when lines are added or removed. */
function usePlace(
  lines: TreeProps["lines"],
  reveal: RefObject<(index: number) => void>,
): Place {
  const all = lines.value;
  const key = useSignal<string | undefined>(undefined);
  const hasFocus = useRef(false);
  const chosen = all.findIndex((line) => isOf(line, selected.value));
  useLayoutEffect(() => {
    const id = selected.value;
    key.value = lines.peek().find((line) => isOf(line, id))?.key;
  }, [selected.value, chosen >= 0]);
  const current = Math.max(0, all.findIndex((line) => line.key === key.value));
  useLayoutEffect(() => {
    if (!hasFocus.current) return;
    reveal.current!(current);
    document.getElementById(rowId(all[current]))
      ?.focus({ preventScroll: true });
  }, [all[current]?.key]);
  return { current, chosen, go: (line) => key.value = line.key, hasFocus };
}

function handleKey(
  event: KeyboardEvent,
  all: readonly TreeLine[],
  place: Place,
): void {
  const { key, ctrlKey, metaKey, altKey } = event;
  if (ctrlKey || metaKey || altKey) return;
  const move = moveOf(key, all, place.current);
  if (!move) return;
  event.preventDefault();
  // Space does something else outside of trees.
  event.stopPropagation();
  if (move.type === "go") place.go(all[move.to]!);
  else if (move.type === "choose") choose(all[place.current]!, place);
  else setOpen(move.key, move.type === "open");
}

function choose(line: TreeLine, place: Place): void {
  place.go(line);
  if (line.type === "group") return setOpen(line.key, !line.isOpen);
  select(line.row.id);
  part.value = "chart";
  announce(`${line.row.name}, ${stateOf(line.row)}`, { isUnseen: true });
}

function isOf(line: TreeLine, id: string | undefined): boolean {
  return line.type === "actor" && line.row.id === id;
}

function rowId(line: TreeLine | undefined): string {
  return `line-${encodeURIComponent(line?.key ?? "")}`;
}
