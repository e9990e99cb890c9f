/**
 * The commands of the page. The palette lists them, and each key of a command is a keyboard shortcut.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";
import { mode } from "../chart/chart_state.ts";
import { typeActors } from "../durable/type_state.ts";
import { moment, select, selected } from "../model.ts";
import { ownActors } from "../own_actors.ts";
import { goAlong, goLive, pauseOrPlay } from "../timeline/playhead.ts";
import { eventTimes, history } from "../timeline/steps.ts";
import { keep, kept } from "./kept.ts";
import { part } from "./places.ts";
import { chooseTheme, themes } from "./theme.ts";

export interface Command {
  readonly name: string;
  /** As in `KeyboardEvent.key`. */
  readonly key?: string;
  readonly run: () => void;
}

/** Whether single characters are shortcuts. Speech input needs them off (WCAG 2.1.4). */
export const hasShortcuts: Signal<boolean> = signal(
  kept("shortcuts") !== "off",
);

export const isHelpOpen: Signal<boolean> = signal(false);
export const isPaletteOpen: Signal<boolean> = signal(false);

const common: readonly Command[] = [
  { name: "Next actor", key: "j", run: () => selectNext(1) },
  { name: "Previous actor", key: "k", run: () => selectNext(-1) },
  {
    name: "Previous event",
    key: ",",
    run: () => goAlong(eventTimes.peek(), "previous"),
  },
  {
    name: "Next event",
    key: ".",
    run: () => goAlong(eventTimes.peek(), "next"),
  },
  {
    name: "Previous crash",
    key: "<",
    run: () => goAlong(crashTimes(), "previous"),
  },
  { name: "Next crash", key: ">", run: () => goAlong(crashTimes(), "next") },
  { name: "Pause or play", key: " ", run: pauseOrPlay },
  {
    name: "Go live",
    key: "l",
    run: () => {
      goLive();
      mode.value = "follow";
    },
  },
  {
    name: "Show the cluster",
    run: () => part.value = "cluster",
  },
  { name: "Show the problems", run: () => part.value = "problems" },
  { name: "Keyboard shortcuts", key: "?", run: () => isHelpOpen.value = true },
  ...themes.map((theme) => ({
    name: `Colours: ${theme}`,
    run: () => chooseTheme(theme),
  })),
];

const added: Signal<readonly (readonly Command[])[]> = signal([]);

/** All commands that can be used now. */
export function commands(): readonly Command[] {
  return [...added.value.flat(), ...common];
}

/** Adds commands of a part of the page. Returns a function that removes them. */
export function addCommands(more: readonly Command[]): () => void {
  added.value = [...added.peek(), more];
  return () => {
    added.value = added.peek().filter((one) => one !== more);
  };
}

/** The name of a key, such as `Space`. */
export function keyText(key: string): string {
  return key === " " ? "Space" : key;
}

export function switchShortcuts(isOn: boolean): void {
  hasShortcuts.value = isOn;
  keep("shortcuts", isOn ? "on" : "off");
}

/** Runs commands when their keys are pressed. */
export function listenToKeys(): void {
  addEventListener("keydown", (event) => {
    const { key, ctrlKey, metaKey, altKey, target } = event;
    if ((ctrlKey || metaKey) && key.toLowerCase() === "k") {
      event.preventDefault();
      isPaletteOpen.value = true;
      return;
    }
    if (ctrlKey || metaKey || altKey || !hasShortcuts.value) return;
    const isUsed = target instanceof Element &&
      (target.closest("input, textarea, select, dialog") ||
        key === " " && target.closest("button, summary, [role=slider]"));
    const command = commands().find((command) => command.key === key);
    if (isUsed || !command || event.defaultPrevented) return;
    event.preventDefault();
    command.run();
  });
}

function selectNext(by: 1 | -1): void {
  const ids = [...ownActors(moment.peek())]
    .filter((id) => !typeActors.peek().has(id));
  const at = ids.indexOf(selected.peek() ?? "");
  const next = ids[at < 0 ? 0 : at + by];
  if (next !== undefined) select(next);
}

function crashTimes(): readonly number[] {
  return history.peek()?.crashes.map(({ atMs }) => atMs) ?? [];
}
