/**
 * A list of recent events.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { eventText } from "../../chart/trigger.ts";
import { actorText, isTrouble, printable } from "../../watch/recent.ts";
import { movesOf } from "../actor/changes.ts";
import { idText } from "../durable/ids.ts";
import { FoldLink } from "../shell/buttons.tsx";
import { ToneMark } from "../shell/icons.tsx";
import { shortName } from "../shell/node_menu.tsx";
import { timeText, zoneText } from "../words/durations.ts";
import { innermostText } from "../words/state_text.ts";
import { type Found, idOf } from "./recent_state.ts";

interface Choice {
  /** The id of the open event. */
  readonly current?: string | undefined;
  readonly open: (event: Found) => void;
}

export function RecentRows(
  { folds, ...choice }: Choice & { readonly folds: readonly Found[][] },
): JSX.Element {
  return (
    <ol class="recent-rows bare">
      {folds.map((events) => (
        <Fold key={idOf(events[0]!)} events={events} {...choice} />
      ))}
    </ol>
  );
}

function Fold(
  { events, current, open }: Choice & { readonly events: readonly Found[] },
): JSX.Element {
  const [first, ...more] = events;
  const isOpen = useSignal(more.some((event) => idOf(event) === current));
  const row = (event: Found): JSX.Element => (
    <button
      key={idOf(event)}
      type="button"
      class="recent-row"
      aria-current={idOf(event) === current}
      onClick={() => open(event)}
    >
      <time title={zoneText(event.atMs)}>{timeText(event.atMs)}</time>
      <span
        class="recent-actor clipped"
        title={printable(`${event.actor} on ${event.node}`)}
      >
        {printable(idText(actorText(event)))}{" "}
        <span class="hint">on {shortName(event.node)}</span>
      </span>
      <span class="recent-type mono clipped" title={printable(event.payload)}>
        {printable(eventText(event.type))}{" "}
        <span class="hint">{printable(event.payload)}</span>
      </span>
      <Outcome event={event} />
    </button>
  );
  return (
    <li class={toneOf(first!)}>
      {row(first!)}
      {more.length > 0 && (
        <FoldLink isOpen={isOpen}>
          {isOpen.value ? "Hide" : "Show"} {more.length} similar events
          {more[0]!.actor !== first!.actor && " of other actors"}
        </FoldLink>
      )}
      {isOpen.value && more.map(row)}
    </li>
  );
}

/** For example `onBelt → lost`, or `ignored in onBelt (false: isRightChute)`. */
export function Outcome({ event }: { readonly event: Found }): JSX.Element {
  const { outcome, beforeValue, afterValue, reason, isUncommitted } = event;
  const moves = movesOf(beforeValue, afterValue), tone = toneOf(event);
  const state = innermostText(beforeValue ?? {});
  return (
    <span class="recent-outcome mono">
      {tone
        ? (
          <span class={`tally ${tone}`}>
            <ToneMark tone={tone === "died" ? "crashed" : "troubled"} />
            {outcome}
          </span>
        )
        : moves.length === 0 && <span class="hint">{outcome}</span>}{" "}
      {moves.map(({ from, to }) => `${from} → ${to}`).join(", ") ||
        state && `in ${state}`}
      {event.to && `to ${printable(idText(event.to))}`}
      {outcome !== "handled" && reason && ` (${printable(reason)})`}{" "}
      {isUncommitted && (
        <span
          class="tally"
          title="It was undone, or the store hasn't confirmed it."
        >
          uncommitted
        </span>
      )}
    </span>
  );
}

function toneOf({ outcome }: Found): "look" | "died" | undefined {
  if (!isTrouble(outcome)) return undefined;
  return outcome === "ignored" || outcome === "withdrawn" ? "look" : "died";
}
