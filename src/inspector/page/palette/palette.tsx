/**
 * The command palette: finds actors and runs commands.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import {
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
} from "preact/hooks";
import { isPaletteOpen } from "../shell/commands.ts";
import { focusPanelIfLost } from "../shell/focus.ts";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { countText } from "../words/durations.ts";
import { toneOf } from "../words/tone.ts";
import {
  find,
  findByKey,
  findInRecent,
  type PaletteGroup,
  type PaletteItem,
  sectionsNow,
} from "./find.ts";
import { MissingNote } from "../shell/missing_nodes.tsx";

/** Pause after a key before the server is asked, in ms. */
const typingMs = 150;

export function Palette(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  const query = useSignal("");
  const at = useSignal(0);
  const sections = useMemo(sectionsNow, []);
  const byKey = useByKey(query.value);
  const groups = useMemo(
    () => [
      ...find(sections, query.value),
      ...byKey,
      ...findInRecent(query.value.trim()),
    ],
    [query.value, byKey],
  );
  const items = groups.flatMap(({ items }) => items);
  const current = Math.min(at.value, items.length - 1);
  // At once, because people type before the next frame.
  useLayoutEffect(() => dialog.current!.showModal(), []);
  useEffect(() => {
    document.getElementById(optionId(current))
      ?.scrollIntoView({ block: "nearest" });
  }, [current]);
  const close = () => {
    // The dialog reports this only later, when it may be open again.
    dialog.current!.close();
    isPaletteOpen.value = false;
  };
  const run = (item: PaletteItem | undefined) => {
    if (!item) return;
    close();
    item.run();
    focusPanelIfLost();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) at.value = (current + step + items.length) % items.length;
    else if (event.key === "Enter") run(items[current]);
    else return;
    event.preventDefault();
  };
  return (
    <dialog
      ref={dialog}
      class="palette floating"
      aria-label="Search or run"
      onCancel={(event) => {
        event.preventDefault();
        close();
      }}
      onClick={({ target }) => {
        if (target === dialog.current) close();
      }}
    >
      <label class="palette-field">
        <Icon name="search" />
        <input
          type="text"
          role="combobox"
          aria-label="Search or run"
          aria-expanded="true"
          aria-controls="palette-list"
          aria-activedescendant={items.length > 0
            ? optionId(current)
            : undefined}
          placeholder="Actor, key, state, node or command"
          autocomplete="off"
          spellcheck={false}
          autofocus
          onInput={({ currentTarget }) => {
            query.value = currentTarget.value;
            at.value = 0;
          }}
          onKeyDown={onKeyDown}
        />
      </label>
      <div
        id="palette-list"
        class="palette-list"
        role="listbox"
        aria-label="Results"
      >
        {groups.map(({ title, items: own, more }) => (
          <div key={title} role="group" aria-label={title}>
            <h2 aria-hidden="true">{title}</h2>
            {own.map((item) => (
              <Option
                key={item.key}
                item={item}
                id={optionId(items.indexOf(item))}
                isCurrent={items[current] === item}
                run={() => run(item)}
              />
            ))}
            {more > 0 && <p class="hint">{countText(more)} more</p>}
          </div>
        ))}
      </div>
      {items.length === 0 && <p class="palette-none">Nothing matches.</p>}
      <MissingNote />
    </dialog>
  );
}

/** The actors by key that a query finds. The server searches them, a moment after the last key. */
function useByKey(query: string): readonly PaletteGroup[] {
  const [found, setFound] = useState<readonly PaletteGroup[]>([]);
  useEffect(() => {
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const groups = await findByKey(query.trim());
      if (isCurrent) setFound(groups);
    }, typingMs);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [query]);
  return found;
}

function Option({ item, id, isCurrent, run }: {
  readonly item: PaletteItem;
  readonly id: string;
  readonly isCurrent: boolean;
  readonly run: () => void;
}): JSX.Element {
  const { text, hint, shortcut, row } = item;
  return (
    <div
      id={id}
      class="palette-item"
      role="option"
      aria-selected={isCurrent}
      onClick={run}
    >
      {row && <ToneMark tone={toneOf(row)} />}
      <span class="palette-text clipped">{text}</span>
      {hint && <span class="hint clipped">{hint}</span>}
      {shortcut && <kbd>{shortcut}</kbd>}
    </div>
  );
}

function optionId(index: number): string {
  return `palette-${index}`;
}
