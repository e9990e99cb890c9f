/**
 * The list of keyboard shortcuts.
 *
 * @module
 */
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import {
  commands,
  hasShortcuts,
  isHelpOpen,
  keyText,
  switchShortcuts,
} from "./commands.ts";

/** Keys that belong to a part of the page. */
const others: readonly (readonly [string, string])[] = [
  ["Ctrl K", "Search or run"],
  ["Enter", "Into the chart; arrows move between its states"],
  ["Escape", "Close, or leave the chart"],
];

export function Help(): JSX.Element {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current!.showModal(), []);
  const keys = [
    ...others,
    ...commands().flatMap(({ key, name }) =>
      key === undefined ? [] : [[keyText(key), name] as const]
    ),
  ];
  return (
    <dialog
      ref={dialog}
      class="dialog floating"
      aria-labelledby="help-title"
      onClose={() => isHelpOpen.value = false}
    >
      <h2 id="help-title">Keyboard shortcuts</h2>
      <dl class="keys">
        {keys.map(([key, name]) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{name}</dd>
          </div>
        ))}
      </dl>
      <label class="choice">
        <input
          type="checkbox"
          checked={hasShortcuts.value}
          onChange={({ currentTarget }) =>
            switchShortcuts(currentTarget.checked)}
        />
        Use shortcuts of a single character
      </label>
      <div class="dialog-buttons">
        <button type="button" autofocus onClick={() => dialog.current!.close()}>
          Close
        </button>
      </div>
    </dialog>
  );
}
