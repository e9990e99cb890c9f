/**
 * The events of the selected actor, with what each changed. Selecting one shows the page at that moment.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import { keyedTypeOf } from "../durable/type_state.ts";
import { durableId, past, stored } from "../model.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { addCommands } from "../shell/commands.ts";
import { Icon } from "../shell/icons.tsx";
import { Later } from "../shell/later.tsx";
import { part } from "../shell/places.ts";
import { eventTimes, history } from "../timeline/steps.ts";
import { countText } from "../words/durations.ts";
import { seekerOf } from "../words/sought.ts";
import { filter } from "./event_filter.ts";
import { EventItem, senderOf, titleOf, transitionsOf } from "./event_item.tsx";
import { type EventRow, eventRows, isIgnored } from "./event_rows.ts";
import { withRepeatsFolded } from "./repeats.ts";

/** Rows at first, and added by each press of the button below them. */
const pageRows = 40;

export function EventList(
  { chart }: { readonly chart: ChartNode | undefined },
): JSX.Element {
  const transitions = useMemo(() => transitionsOf(chart), [chart]);
  const max = useSignal(pageRows);
  const heldMs = useSignal<number | undefined>(undefined);
  const shownMs = past.value?.atMs;
  // New rows would move those under the pointer.
  const untilMs = shownMs ?? heldMs.value ?? Infinity;
  const known = history.value;
  const matches = filter.value ? seekerOf(filter.value) : undefined;
  const all = known ? eventRows(known, untilMs, Infinity) : [];
  const earlier = all.filter(({ isLater }) => !isLater);
  const rows = [
    ...shownMs === undefined ? [] : all.filter(({ isLater }) => isLater),
    // A filter lists each event.
    ...matches ? earlier : withRepeatsFolded(earlier.reverse()).reverse(),
  ].filter((row) => !matches || matches(textOf(row))).slice(0, max.value);
  const waiting = heldMs.value === undefined || shownMs !== undefined
    ? 0
    : known?.steps.filter(({ atMs }) => atMs > heldMs.value!).length ?? 0;
  const release = () => heldMs.value = undefined;
  return (
    <section
      class="events"
      aria-label="Events"
      onPointerEnter={({ pointerType }) => {
        if (pointerType === "mouse") {
          heldMs.value = eventTimes.peek().at(-1);
        }
      }}
      onPointerLeave={release}
    >
      <Heading />
      {waiting > 0 && (
        <button type="button" class="events-new" onClick={release}>
          {countText(waiting)} new
        </button>
      )}
      {rows.length === 0 && (
        <p class="hint">
          {filter.value ? "No event matches." : durableId.value !== undefined &&
              (!stored.value || stored.value.isAsleep)
            ? keyedTypeOf(durableId.value)
              ? "None, since it doesn't run."
              : "They are not loaded."
            : "None yet. Each event appears here with its payload and what it changed."}
        </p>
      )}
      <ol class="bare">
        {rows.map((row) => (
          <EventItem key={row.key} {...{ row, chart, transitions }} />
        ))}
      </ol>
      {rows.length >= max.value && (
        <QuietButton onClick={() => max.value += pageRows}>
          Show older events
        </QuietButton>
      )}
      {rows.length < max.value && <Later name="EarlierEvents" isQuiet />}
    </section>
  );
}

function Heading(): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  const isOpen = filter.value !== undefined;
  const open = () => {
    filter.value ??= "";
    part.value = "events";
  };
  useLayoutEffect(
    () => addCommands([{ name: "Filter events", key: "/", run: open }]),
    [],
  );
  useLayoutEffect(() => {
    if (isOpen) field.current!.focus();
  }, [isOpen]);
  return (
    <div class="events-head">
      <h2>Events</h2>
      {isOpen && (
        <input
          ref={field}
          type="search"
          aria-label="Filter events"
          placeholder="Type, sender or value"
          value={filter.value}
          onInput={({ currentTarget }) => filter.value = currentTarget.value}
          onKeyDown={({ key }) => {
            if (key === "Escape") filter.value = undefined;
          }}
        />
      )}
      <QuietButton
        aria-label="Filter events"
        aria-pressed={isOpen}
        onClick={() => isOpen ? filter.value = undefined : open()}
      >
        <Icon name="search" />
      </QuietButton>
    </div>
  );
}

function textOf(row: EventRow): string {
  const { payload = row.crash?.event?.payload, changes } = row.step ?? {};
  return [
    titleOf(row, new Map()),
    row.step && senderOf(row.step),
    isIgnored(row) ? "ignored" : "",
    ...row.crash?.causes ?? [],
    payload === undefined ? "" : JSON.stringify(payload),
    changes === undefined ? "" : JSON.stringify(changes),
  ].join("\n");
}
