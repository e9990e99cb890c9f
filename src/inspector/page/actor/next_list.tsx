/**
 * What can happen next to the selected actor.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import type { ActorRow } from "../../watch/frame.ts";
import { detail, nowMs, stored } from "../model.ts";
import { maySend, prepare } from "../send/send_state.ts";
import { FoldLink } from "../shell/buttons.tsx";
import { addCommands, type Command } from "../shell/commands.ts";
import { Icon } from "../shell/icons.tsx";
import { nowFast } from "../shell/ticks.ts";
import { valueShown } from "../timeline/steps.ts";
import { spanText } from "../words/durations.ts";
import { type NextStep, nextSteps } from "./next.ts";

/** A list with more events shows only the first few, and leaves room for the context and the past events. */
const unfoldedMax = 6, foldedEvents = 3;

export function NextList(
  { row, chart }: { readonly row: ActorRow; readonly chart: ChartNode },
): JSX.Element {
  const steps = row.status === "active"
    ? nextSteps(chart, valueShown.value, detail.value?.timers)
    : [];
  const events = steps.flatMap(({ type, name }) =>
    type === "event" && maySend.value ? [name] : []
  );
  useLayoutEffect(() => addCommands(sendCommands(row, events)), [
    row.id,
    events.join("\n"),
  ]);
  const isOpen = useSignal(false);
  const accepted = steps.filter(({ type }) => type === "event");
  const more = accepted.length > unfoldedMax
    ? accepted.slice(foldedEvents)
    : [];
  const shown = steps.filter((step) => isOpen.value || !more.includes(step));
  return (
    <section class="panel-part" aria-label="Next">
      <h2>Next</h2>
      {steps.length === 0 && (
        <p class="hint">
          {row.status !== "active"
            ? "It has ended."
            : valueShown.value === undefined
            ? "Its state at this time is not recorded."
            : "It accepts no events."}
        </p>
      )}
      <ul class="next bare">
        {shown.map((step) => <Next key={step.type + step.name} step={step} />)}
      </ul>
      {more.length > 0 && (
        <FoldLink isOpen={isOpen}>
          {isOpen.value ? "Show fewer" : `Show ${more.length} more`}
        </FoldLink>
      )}
    </section>
  );
}

function sendCommands(
  { name }: ActorRow,
  events: readonly string[],
): readonly Command[] {
  return events.map((type, at) => ({
    name: `Send ${type} to ${name}`,
    ...(at === 0 && { key: "e" }),
    run: () => prepare(type),
  }));
}

function Next({ step }: { readonly step: NextStep }): JSX.Element {
  const { type, name, result, timer } = step;
  const isButton = type === "event" && maySend.value;
  const content = (
    <>
      <Icon name={type === "other" ? "end" : type} />
      <span class="mono clipped" title={isButton ? undefined : name}>
        {name}
      </span>
      <span class="next-result clipped" title={result}>{result}</span>
      {timer && <TimeLeft step={step} />}
    </>
  );
  return (
    <li class={`next-${type}`}>
      {isButton
        ? (
          <button
            type="button"
            class="next-step quiet"
            title={`Send ${name}`}
            onClick={() => prepare(name)}
          >
            {content}
          </button>
        )
        : <div class="next-step">{content}</div>}
    </li>
  );
}

/** Counts down. The bar empties if the whole time is known. */
function TimeLeft({ step }: { readonly step: NextStep }): JSX.Element {
  const { timer, delayMs } = step;
  nowFast.value;
  // Frames can be newer than the last tick.
  const leftMs = timer!.atMs - nowMs();
  const isOverdue = stored.value?.isAsleep && leftMs < 0;
  return (
    <>
      {delayMs !== undefined && (
        <progress
          aria-hidden="true"
          max={delayMs}
          value={Math.max(0, Math.min(delayMs, leftMs))}
        />
      )}
      <span class="next-time">
        {isOverdue ? "overdue" : spanText(leftMs)}
      </span>
    </>
  );
}
