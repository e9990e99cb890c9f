/**
 * How many pages subscribe to an actor by key.
 *
 * @module
 */
import type { JSX } from "preact";
import type { KeyPages } from "../../watch/keyed.ts";
import { countOf } from "../words/durations.ts";
import { useAnswer } from "./updates.ts";

/** Time from an answer to the next request, in ms. Each one goes to all nodes. */
const pauseMs = 2_000;

/** Nothing while there are none. */
export function Pages({ id }: { readonly id: string }): JSX.Element | null {
  const pages = useAnswer<KeyPages>({ what: "pages", id }, id, pauseMs);
  const { count, isPartial, unanswered } = pages ?? {};
  if (!count) return null;
  return (
    <span>
      watched by {isPartial && "at least "}
      {countOf(count, "page")}
      {unanswered && ` (no answer from ${unanswered.join(", ")})`}
    </span>
  );
}
