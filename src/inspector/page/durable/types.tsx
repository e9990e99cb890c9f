/**
 * The types of actors by key of the cluster, in the left column.
 *
 * @module
 */
import { useSignalEffect } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { DurableType } from "../../watch/durable.ts";
import { durableId, selectDurable, selectedRow } from "../model.ts";
import { redirect } from "../shell/fragment.ts";
import { Icon } from "../shell/icons.tsx";
import { part } from "../shell/places.ts";
import { nowSlow } from "../shell/ticks.ts";
import { crashShownMs, Unhealthy } from "../tree/tree_row.tsx";
import { agoText, countText } from "../words/durations.ts";
import { loadTypes, totalsOf, typeActors } from "./type_state.ts";
import { useUpdates } from "./updates.ts";

/** Keeps the types up to date, and shows a type in place of the actor that receives its messages. */
export function useDurableTypes(): void {
  useUpdates(loadTypes);
  useSignalEffect(() => {
    const row = selectedRow.value;
    if (!row || !typeActors.value.has(row.id)) return;
    redirect();
    selectDurable(row.name);
  });
}

export function Types(
  { label, types }: {
    readonly label: string;
    readonly types: readonly DurableType[];
  },
): JSX.Element {
  return (
    <section class="side-list" aria-label={label}>
      {types.map((type) => <Type key={type.name} type={type} />)}
    </section>
  );
}

function Type({ type }: { readonly type: DurableType }): JSX.Element {
  const { all, stuck } = totalsOf(type);
  const isSelected = durableId.value?.split("/")[0] === type.name;
  const unanswered = type.unanswered &&
    `No answer from ${type.unanswered.join(", ")}`;
  const button = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    if (isSelected) button.current!.scrollIntoView({ block: "nearest" });
  }, [isSelected, part.value]);
  return (
    <button
      ref={button}
      type="button"
      class="quiet"
      aria-current={isSelected}
      onClick={() => {
        selectDurable(type.name);
        part.value = "chart";
      }}
    >
      <Icon name={type.keyCount === undefined ? "durable" : "cluster"} />
      <span class="tree-name">{type.name}</span>
      <span class="tree-state" title={type.problem ?? unanswered}>
        {type.unanswered && "≥ "}
        {type.problem === undefined ? countText(all) : "?"}{" "}
        <span class="unseen">actors</span>
      </span>
      {type.crashes && <Crashes {...type.crashes} />}
      <Unhealthy count={stuck} noun="stuck" />
    </button>
  );
}

/** How many keys of a type have crashed. It is red for a while after the latest crash. */
export function Crashes(
  { count, atMs }: NonNullable<DurableType["crashes"]>,
): JSX.Element {
  const sinceMs = nowSlow.value - atMs;
  return (
    <span
      class={sinceMs < crashShownMs ? "tally died" : "tally"}
      title={`A key crashed ${agoText(sinceMs)}`}
    >
      <Icon name="died" />
      {countText(count)} <span class="unseen">crashed</span>
    </span>
  );
}
