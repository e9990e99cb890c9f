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
import { agoText, durationText } from "../words/durations.ts";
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
          class="link mono durable-key"
          title={id}
          onClick={() => selectDurable(id)}
        >
          <Key actor={actor} />
        </button>
      </span>
      <span role="cell" title={state}>{state}</span>
      <span role="cell">{agoText(nowSlow.value - changedAtMs)}</span>
      <span role="cell" title={waitingText(actor)}>
        <WaitsFor actor={actor} isBrief={isNarrow.value} />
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
  return status === "parked" || reason !== undefined ||
    waiting?.for === "node" || waiting?.stuck !== undefined;
}

export function WaitsFor(
  { actor, isBrief }: {
    readonly actor: DurableActor;
    readonly isBrief?: boolean;
  },
): JSX.Element {
  const text = withShortIds(isBrief ? briefText(actor) : waitingText(actor));
  if (!isTroubled(actor)) return <span>{text}</span>;
  return (
    <span class="durable-reason">
      <ToneMark tone="troubled" />
      <span class="unseen">Stuck:</span>
      <span>{text}</span>
    </span>
  );
}

function waitingText(actor: DurableActor): string {
  const { waiting, reason } = actor;
  // Nodes of earlier releases send no sentence.
  if (!waiting) return briefText(actor);
  return reason === undefined || "error" in waiting
    ? waiting.text
    : `${waiting.text}. ${reason}`;
}

function briefText({ waiting, reason, dueAtMs, status }: DurableActor): string {
  if (reason !== undefined) return reason;
  if (waiting?.stuck) return waiting.stuck.text;
  if (waiting?.for === "limit" || waiting?.for === "node") {
    return `Waits for a ${waiting.for}`;
  }
  if (dueAtMs === undefined) return status === "done" ? "Done" : "Idle";
  const leftMs = dueAtMs - nowSlow.value;
  return leftMs > 0 ? `Timer in ${durationText(leftMs)}` : "Works";
}
