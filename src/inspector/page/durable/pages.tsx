/**
 * How many pages subscribe to an actor by key.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { KeyPages } from "../../watch/keyed.ts";
import { node } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { countOf } from "../words/durations.ts";
import { useUpdates } from "./updates.ts";

/** Time from an answer to the next request, in ms. Each one goes to all nodes. */
const pauseMs = 2_000;

/** Nothing while there are none. */
export function Pages({ id }: { readonly id: string }): JSX.Element | null {
  const pages = useSignal<KeyPages | null>(null);
  useUpdates(
    async () => {
      const request = { what: "pages", id } as const;
      const found = await askForDurable<KeyPages | null>(node.peek(), request);
      pages.value = "answer" in found ? found.answer : null;
    },
    id,
    pauseMs,
  );
  const { count, isPartial, unanswered } = pages.value ?? {};
  if (!count) return null;
  return (
    <span>
      watched by {isPartial && "at least "}
      {countOf(count, "page")}
      {unanswered && ` (no answer from ${unanswered.join(", ")})`}
    </span>
  );
}
