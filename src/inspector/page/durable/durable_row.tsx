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

export function DurableRow(props: {
  readonly actor: DurableActor;
  readonly index: number;
  readonly style: CSSProperties;
  readonly onFocus: () => void;
  readonly onChange: () => void;
}): JSX.Element {
  const { actor, index, style, onFocus, onChange } = props;
  const { id, status, value, changedAtMs } = actor;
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
          onClick={() => selectDurable(id)}
        >
          {keyOf(id)}
        </button>
      </span>
      <span role="cell" title={value}>{value || status}</span>
      <span role="cell">{agoText(nowSlow.value - changedAtMs)}</span>
      <span role="cell" title={waitingText(actor)}><WaitsFor actor={actor} /></span>
      <span role="cell">
        <Changes actor={actor} onChange={onChange} />
      </span>
    </div>
  );
}

export function isTroubled({ status, reason, waiting }: DurableActor): boolean {
return status === "parked" || reason !== undefined || waiting?.for === "node";
}

export function WaitsFor({ actor }: { readonly actor: DurableActor }): JSX.Element {
if (!isTroubled(actor)) return <span>{waitingText(actor)}</span>;
return (
<span class="durable-reason">
<ToneMark tone="troubled" />
<span class="unseen">Stuck:</span>
<span>{waitingText(actor)}</span>
</span>
);
}

/** Nodes of earlier releases send no sentence. */
function waitingText({ waiting, reason, dueAtMs, status }: DurableActor): string {
if (waiting && reason !== undefined && !("error" in waiting)) return `${waiting.text}. ${reason}`;
const text = waiting?.text ?? reason;
if (text !== undefined) return text;
if (dueAtMs === undefined) return status === "done" ? "Is done" : "Waits for an event";
const leftMs = dueAtMs - nowSlow.value;
return leftMs > 0 ? `Continues in ${durationText(leftMs)}` : "Works";
}

/** The key in an id such as `order/42`. */
export function keyOf(id: string): string {
  return id.slice(id.indexOf("/") + 1);
}
