/**
 * What has happened in a run, on all nodes and in order.
 *
 * @module
 */
import type { RecentEvents } from "../inspector/node/recent_events.ts";
import { cut } from "../inspector/recent/brief.ts";
import { Recording, type Row } from "../inspector/recent/recording.ts";
import { eventOf } from "../inspector/recent/search.ts";
import { nodeRecents } from "../inspector/watch/recent.ts";
import type { AnyRef } from "../otp/mod.ts";
import type { Clock } from "../ports/world.ts";
import { eventText } from "../protocol/event_types.ts";
import { outcomeText } from "../protocol/recent.ts";

export interface Line {
  readonly atMs: number;
  readonly who: string;
  /** A row is read last, when it knows whether it was committed. */
  readonly what: string | Row;
}

/** A story keeps so many lines before and after each fault, and at its end. */
const linesAround = 15;

/** Switches the node's recent events on, and passes each of them on. */
export function follow(
  root: AnyRef,
  clock: Clock,
  tell: (what: Line["what"]) => void,
  step: (label: string) => void,
): void {
  const recent = nodeRecents.get(root) as RecentEvents | undefined;
  if (!recent) {
    throw new TypeError("The function that starts a node must return it");
  }
  recent.recorder = new class extends Recording {
    override before(
      ref: AnyRef,
      event: unknown,
    ): ReturnType<Recording["before"]> {
      const begun = super.before(ref, event);
      if (begun) tell(begun.row);
      return begun;
    }

    override after(...given: Parameters<Recording["after"]>): void {
      super.after(...given);
      step(`after ${given[0].row.actor} ${eventText(given[0].row.type)}`);
    }

    override note(...given: Parameters<Recording["note"]>): Row {
      const row = super.note(...given), [actor, type, outcome] = given;
      // These happen within another step.
      if (outcome === "started" || outcome === "sent") return row;
      tell(row);
      step(`after ${actor} ${type} ${outcome}`);
      return row;
    }
  }(clock);
}

export function storyOf(lines: readonly Line[]): string {
  const marks = [...lines.keys()].filter((at) => lines[at]!.who === "FAULT");
  const isKept = (at: number): boolean =>
    [...marks, lines.length].some((mark) => Math.abs(mark - at) <= linesAround);
  return lines.flatMap(({ atMs, who, what }, at) => {
    if (!isKept(at)) return isKept(at + 1) ? ["        …"] : [];
    const text = cut(typeof what === "string" ? what : textOf(what), 160);
    return `${(atMs / 1_000).toFixed(3).padStart(9)}  ${who.padEnd(5)}  ${text}`
      .trimEnd();
  }).join("\n");
}

function textOf(row: Row): string {
  const outcome = outcomeText(eventOf(row, undefined));
  return `${row.actor} ${eventText(row.type)}: ${outcome} ${row.payload}`;
}
