/**
 * Displays watched actors: in place on a terminal, otherwise as a new tree after each change, or as JSON.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import {
  type Actor,
  actorColumns,
  treeRows,
  truncatedText,
} from "./actor_rows.ts";
import { printable } from "../../protocol/general/reason.ts";
import { printLine } from "../printing.ts";
import { tableLines } from "../table.ts";
import { outputTerminal } from "../terminal.ts";
import { ActorsScreen } from "./screen.ts";
import type { ActorsDisplay } from "./actors.ts";

interface DisplayOptions {
  readonly json: boolean;
  /** The node's URL. */
  readonly origin: string;
  readonly clock: Clock;
}

/** Returns the display for standard output, which may be a terminal. */
export function displayFor(
  { json, origin, clock }: DisplayOptions,
): ActorsDisplay {
  if (json) return printed(changePrinter(clock));
  const terminal = outputTerminal();
  return terminal
    ? new ActorsScreen({ terminal, origin, clock })
    : printed(treePrinter(clock));
}

/** Says once that the node is unreachable, until it responds again. */
function printed(print: ActorsDisplay["tree"]): ActorsDisplay {
  let isLost = false;
  return {
    tree(actors): void {
      isLost = false;
      print(actors);
    },
    waiting(why): void {
      if (!isLost) console.error(`Waiting: ${why}`);
      isLost = true;
    },
    [Symbol.dispose](): void {},
  };
}

/** Prints the time and the tree whenever it changes. */
function treePrinter(clock: Clock): ActorsDisplay["tree"] {
  let shown = "";
  return ({ actors, truncated }) => {
    const rows = treeRows(actors, { folds: true }).map(({ cells }) => cells);
    const text = tableLines(actorColumns, rows).join("\n");
    if (text === shown) return;
    void printLine(`${shown === "" ? "" : "\n"}${timeOf(clock)}`);
    void printLine(text);
    if (truncated) console.error(truncatedText);
    shown = text;
  };
}

/** Prints a JSON object for each actor that is new, changed or gone. */
function changePrinter(clock: Clock): ActorsDisplay["tree"] {
  let before = new Map<string, string>();
  return ({ actors }) => {
    const at = new Date(clock.wallMs()).toISOString();
    const print = (change: string, actor: Pick<Actor, "path">): void =>
      void printLine(printable(JSON.stringify({ at, change, ...actor })));
    const now = new Map(actors.map((it) => [it.path, JSON.stringify(it)]));
    for (const actor of actors) {
      const text = before.get(actor.path);
      if (text !== now.get(actor.path)) print(text ? "changed" : "new", actor);
    }
    for (const path of before.keys()) {
      if (!now.has(path)) print("gone", { path });
    }
    before = now;
  };
}

/** `12:34:56`, in UTC. */
function timeOf(clock: Clock): string {
  return new Date(clock.wallMs()).toISOString().slice(11, 19);
}
