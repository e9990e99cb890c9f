/**
 * The durable actors of a type, with a search by key and state.
 *
 * @module
 */
import { type Signal, signal, useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { DurableOldest, DurableType } from "../../watch/durable.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { agoText, countOf, countText } from "../words/durations.ts";
import { DurableList } from "./durable_list.tsx";
import { idText } from "./ids.ts";
import { TypeChart } from "./type_chart.tsx";
import { durableTypes, loadTypes, totalsOf } from "./type_state.ts";
import { pilesOf } from "./piles.ts";
import { Refused } from "./refused.tsx";
import { RetryAll } from "./retry_all.tsx";
import { useAnswer } from "./updates.ts";
import { Top } from "../keyed/top_keys.tsx";
import { selectDurable } from "../model.ts";
import { nowSlow } from "../shell/ticks.ts";

/** The chosen state. */
interface Choice {
  readonly isStuck?: boolean;
  readonly values?: readonly string[];
}

/** States that are listed at first, those with most actors. */
const statesMax = 10;

/** Pause in typing after which the search begins, in ms. */
const typingMs = 200;

interface Search {
  readonly choice: Signal<Choice>;
  /** The beginning of a key. */
  readonly typed: Signal<string>;
}

/** Searches by the name of their type. They outlast the view, so that Back returns to the same list. */
const searches = new Map<string, Search>();

function searchOf(name: string): Search {
  const search = searches.get(name) ??
    { choice: signal({}), typed: signal("") };
  searches.set(name, search);
  return search;
}

export function TypeView({ name }: { readonly name: string }): JSX.Element {
  const { choice, typed } = searchOf(name);
  const keyPrefix = useSignal(typed.peek());
  useEffect(() => {
    const timer = setTimeout(() => keyPrefix.value = typed.value, typingMs);
    return () => clearTimeout(timer);
  }, [typed.value]);
  const retries = useSignal(0);
  const field = useRef<HTMLLabelElement>(null);
  const request = { what: "oldest", type: name } as const;
  const oldest = useAnswer<DurableOldest>(request, retries.value);
  const type = durableTypes.value?.find((one) => one.name === name);
  if (!type) {
    return (
      <div class="empty">
        {durableTypes.value ? `No connected node hosts ${name}.` : "Loading…"}
      </div>
    );
  }
  const { all, stuck } = totalsOf(type);
  const { values } = choice.value;
  const chosen = pilesOf(
    type,
    oldest,
    (value) => [values?.includes(value) ?? true],
  ).get(true);
  const scope = { type: name, values };
  const query = {
    ...scope,
    ...choice.value,
    ...(keyPrefix.value !== "" && { keyPrefix: keyPrefix.value }),
  };
  return (
    <section class="durable" aria-label={`Durable actors: ${name}`}>
      <header class="actor-head">
        <div>
          <h2>{name}</h2>
          <p>
            <span>{type.problem ?? countOf(all, "actor")}</span>
            {stuck > 0 && (
              <span class="tally look">{countText(stuck)} stuck</span>
            )}
            {chosen?.oldest && (
              <span>
                {oldest!.isComplete ? "oldest" : "oldest found"}
                {values && " in this state"}:{" "}
                <button
                  type="button"
                  class="link mono"
                  onClick={() => selectDurable(chosen.oldest!.id)}
                >
                  {idText(chosen.oldest.id)}
                </button>, changed{" "}
                {agoText(nowSlow.value - chosen.oldest.changedAtMs)}
              </span>
            )}
          </p>
        </div>
        <RetryAll
          scope={scope}
          count={typed.value === "" && chosen
            ? chosen.stuck - chosen.heldUp
            : 0}
          onEnd={() => {
            retries.value++;
            void loadTypes();
          }}
        />
      </header>
      <Refused type={name} />
      <TypeChart
        type={type}
        oldest={oldest}
        choose={(values, isStuck) => {
          choice.value = { values, isStuck };
          // On a small screen, the list is below the fold.
          field.current!.scrollIntoView();
        }}
      />
      <Top type={name} />
      <label class="durable-search" ref={field}>
        <Icon name="search" />
        <input
          type="search"
          aria-label="Search by key"
          placeholder="Beginning of a key"
          autocomplete="off"
          spellcheck={false}
          value={typed.value}
          onInput={({ currentTarget }) => typed.value = currentTarget.value}
        />
      </label>
      <States type={type} choice={choice} />
      <DurableList key={JSON.stringify([query, retries.value])} query={query} />
    </section>
  );
}

function States(
  { type, choice }: {
    readonly type: DurableType;
    readonly choice: Signal<Choice>;
  },
): JSX.Element {
  const isOpen = useSignal(false);
  const { all, stuck } = totalsOf(type);
  const values = [
    ...pilesOf(type, undefined, (value) => value === "" ? [] : [value]),
  ].sort((a, b) => b[1].count - a[1].count);
  const { isStuck = false, values: chosen } = choice.value;
  return (
    <div class="durable-states" role="group" aria-label="State">
      <button
        type="button"
        aria-pressed={!isStuck && chosen === undefined}
        onClick={() => choice.value = {}}
      >
        All <small>{countText(all)}</small>
      </button>
      {(stuck > 0 || isStuck) && (
        <button
          type="button"
          aria-pressed={isStuck}
          onClick={() => choice.value = { isStuck: true }}
        >
          <ToneMark tone="troubled" />
          Stuck <small>{countText(stuck)}</small>
        </button>
      )}
      {values.slice(0, isOpen.value ? undefined : statesMax).map((
        [state, { count, stuck }],
      ) => (
        <button
          type="button"
          key={state}
          aria-pressed={chosen?.includes(state) ?? false}
          onClick={() => choice.value = { values: [state] }}
        >
          {state}{" "}
          <small>
            {countText(count)}
            {stuck > 0 && ` (${countText(stuck)} stuck)`}
          </small>
        </button>
      ))}
      {values.length > statesMax && !isOpen.value && (
        <QuietButton onClick={() => isOpen.value = true}>
          {countText(values.length - statesMax)} more
        </QuietButton>
      )}
    </div>
  );
}
