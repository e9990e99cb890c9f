/**
 * A durable actor in a list.
 *
 * @module
 */
import type { CSSProperties, JSX } from "preact";
import type { DurableActor } from "../../watch/durable.ts";
import { selectDurable } from "../model.ts";
import { ToneMark } from "../shell/icons.tsx";
import { nowSlow } from "../shell/ticks.ts";
import { agoText, spanText } from "../words/durations.ts";
import { Changes } from "./change.tsx";
import { idText, keyText, withShortIds } from "./ids.ts";
import { isNarrow } from "../shell/narrow.ts";

export function DurableRow(props: {
  readonly actor: DurableActor;
  readonly index: number;
  readonly style: CSSProperties;
  readonly onFocus: () => void;
  readonly onChange: () => void;
}): JSX.Element {
  const { actor, index, style, onFocus, onChange } = props;
  const { id, changedAtMs } = actor, state = stateOf(actor);
  return (
    <div
      class={`durable-row ${isTroubled(actor) ? "stuck" : ""}`}
      role="row"
      aria-rowindex={index + 2}
      style={style}
      onFocusCapture={onFocus}
    >
      <span role="cell">
        <button
          type="button"
          class="link mono durable-key clipped"
          title={id}
          onClick={() => selectDurable(id)}
        >
          <Key actor={actor} />
        </button>
      </span>
      <span role="cell" title={state}>{state}</span>
      <span role="cell">{agoText(nowSlow.value - changedAtMs)}</span>
      <span role="cell" title={waitingText(actor)}>
        <WaitsFor actor={actor} text={listedText(actor)} />
      </span>
      <span role="cell">
        <Changes actor={actor} onChange={onChange} />
      </span>
    </div>
  );
}

function stateOf({ status, value, waiting }: DurableActor): string {
  if (!waiting?.step) return value || status;
  // A function has no other state until it is done.
  const step = `step ${waiting.step.name}`;
  return value === "running" || value === "" ? step : `${value}, ${step}`;
}

/** A child is known by its parent. */
export function Key(
  { actor: { id, waiting } }: {
    readonly actor: Pick<DurableActor, "id" | "waiting">;
  },
): JSX.Element {
  if (waiting?.parent === undefined) return <>{keyText(id)}</>;
  return (
    <>
      of {idText(waiting.parent)} <span class="hint">{keyText(id)}</span>
    </>
  );
}

export function isTroubled({ status, reason, waiting }: DurableActor): boolean {
  // A function that has failed has a reason too, but it is finished.
  if (waiting?.for === "nothing" && waiting.error !== undefined) return false;
  return status === "parked" || reason !== undefined ||
    waiting?.for === "node" || waiting?.stuck !== undefined;
}

export function WaitsFor(
  { actor, text: given = waitingText(actor) }: {
    readonly actor: DurableActor;
    readonly text?: string;
  },
): JSX.Element {
  const text = withShortIds(given);
  if (!isTroubled(actor)) return <span>{text}</span>;
  return (
    <span class="durable-reason">
      <ToneMark tone="troubled" />
      <span class="unseen">Stuck:</span>
      <span class="clipped">{text}</span>
    </span>
  );
}

function waitingText(actor: DurableActor): string {
  const { waiting, reason } = actor;
  // The saves of keys in memory have no sentence.
  if (!waiting) return briefText(actor);
  return reason === undefined || "error" in waiting
    ? waiting.text
    : `${waiting.text}. ${reason}`;
}

/** A row cuts its text off, so the error comes first. */
function listedText(actor: DurableActor): string {
  const { waiting, reason } = actor, stuck = waiting?.stuck;
  if (reason === undefined && stuck) {
    return `${stuck.error ?? stuck.text} · held up by ${stuck.path.at(-1)}`;
  }
  if (isNarrow.value) return briefText(actor);
  return reason === undefined || !waiting || waiting.for === "nothing"
    ? waitingText(actor)
    : `${reason} · ${waiting.text.replace(`: ${reason}`, "")}`;
}

function briefText({ waiting, reason, dueAtMs, status }: DurableActor): string {
  if (reason !== undefined) return reason;
  if (waiting?.for === "limit" || waiting?.for === "node") {
    return `Waits for a ${waiting.for}`;
  }
  if (dueAtMs === undefined) return status === "done" ? "Done" : "Idle";
  const leftMs = dueAtMs - nowSlow.value;
  return leftMs > 0 ? `Timer in ${spanText(leftMs)}` : "Works";
}
