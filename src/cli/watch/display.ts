/**
 * Displays watched actors: in place on a terminal, otherwise as a new tree after each change, or as JSON.
 *
 * @module
 */
import type { Clock } from "../../ports/world.ts";
import {
  type Actor,
  actorColumns,
  type Actors,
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
  if (json) return new ActorsChanges(clock);
  const terminal = outputTerminal();
  return terminal
    ? new ActorsScreen({ terminal, origin, clock })
    : new ActorsTrees(clock);
}

/** Prints the time and the tree whenever it changes. */
class ActorsTrees implements ActorsDisplay {
  readonly #clock: Clock;
  #shown = "";
  readonly #lost = new LostLine();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  tree({ actors, truncated }: Actors): void {
    this.#lost.found();
    const rows = treeRows(actors, { folds: true }).map(({ cells }) => cells);
    const text = tableLines(actorColumns, rows).join("\n");
    if (text === this.#shown) return;
    void printLine(`${this.#shown === "" ? "" : "\n"}${timeOf(this.#clock)}`);
    void printLine(text);
    if (truncated) console.error(truncatedText);
    this.#shown = text;
  }

  waiting(why: string): void {
    this.#lost.print(why);
  }

  [Symbol.dispose](): void {}
}

/** Prints a JSON object for each actor that is new, changed or gone. */
class ActorsChanges implements ActorsDisplay {
  readonly #clock: Clock;
  #known = new Map<string, string>();
  readonly #lost = new LostLine();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  tree({ actors }: Actors): void {
    this.#lost.found();
    const at = new Date(this.#clock.wallMs()).toISOString();
    const known = new Map<string, string>();
    for (const actor of actors) {
      const { path } = actor;
      const text = JSON.stringify(actor);
      const before = this.#known.get(path);
      known.set(path, text);
      if (before === undefined) this.#print(at, "new", actor);
      else if (before !== text) this.#print(at, "changed", actor);
      this.#known.delete(path);
    }
    for (const path of this.#known.keys()) this.#print(at, "gone", { path });
    this.#known = known;
  }

  waiting(why: string): void {
    this.#lost.print(why);
  }

  #print(at: string, change: string, actor: Pick<Actor, "path">): void {
    void printLine(printable(JSON.stringify({ at, change, ...actor })));
  }

  [Symbol.dispose](): void {}
}

/** Prints once that the node is unreachable, until it responds again. */
class LostLine {
  #isLost = false;

  print(why: string): void {
    if (!this.#isLost) console.error(`Waiting: ${why}`);
    this.#isLost = true;
  }

  found(): void {
    this.#isLost = false;
  }
}

/** `12:34:56`, in UTC. */
function timeOf(clock: Clock): string {
  return new Date(clock.wallMs()).toISOString().slice(11, 19);
}
