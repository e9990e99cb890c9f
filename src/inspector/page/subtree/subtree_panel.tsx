/**
 * What stands beside the drawing: how the supervisor restarts, the latest crashes below it, and the actors of a count.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { RestartBudget } from "../../watch/frame.ts";
import { budgetText } from "../actor/actor_head.tsx";
import { detail, moment, select } from "../model.ts";
import { QuietButton } from "../shell/buttons.tsx";
import { Icon, ToneMark } from "../shell/icons.tsx";
import { nowSlow } from "../shell/ticks.ts";
import { recording } from "../timeline/playhead.ts";
import { Restarts, shortState } from "../tree/tree_row.tsx";
import { agoText, countOf, countText } from "../words/durations.ts";
import { toneOf } from "../words/tone.ts";
import { type Branch, flat } from "./branches.ts";
import { markLooks, nameOf } from "./card.tsx";
import { flowMs } from "./flows.ts";
import { isWithin } from "./marks.ts";
import { focusPanelIfLost } from "../shell/focus.ts";
import { crashes, explainCrash, subtree } from "./shown.ts";
import { listedKey } from "./subtree_state.ts";

const crashesMax = 5;

/** Actors of a count that are listed at first, and added by each press of the button below them. */
const pageRows = 50;

const strategies: ReadonlyMap<string | undefined, string> = new Map([
  ["one_for_one", "When a child crashes, only that child restarts."],
  [
    "rest_for_one",
    "When a child crashes, it restarts together with the children that started after it.",
  ],
  ["one_for_all", "When a child crashes, all children restart."],
]);

export function SubtreePanel(): JSX.Element | null {
  const top = subtree.value;
  if (!top) return null;
  const listed = flat(top).find(({ key }) => key === listedKey.value);
  if (listed) return <Members key={listed.key} listed={listed} />;
  return (
    <>
      <Strategy top={top} />
      <Crashes top={top} />
      <Legend top={top} />
    </>
  );
}

/** Explains only the marks that the drawing has now, so that a healthy tree has nothing red beside it. */
function Legend({ top }: { readonly top: Branch }): JSX.Element {
  const marks = new Set<string | undefined>(flat(top).map(({ mark }) => mark));
  const dropped = recording.value.between(nowSlow.value - flowMs, nowSlow.value)
    .reduce((sum, { frame }) => sum + (frame.messages?.dropped ?? 0), 0);
  return (
    <section class="panel-part subtree-legend" aria-label="Legend">
      {Object.entries(markLooks).map(([mark, { icon, text }]) =>
        marks.has(mark) && (
          <span key={mark}>
            <i class={`subtree-card is-${mark}`}>
              <Icon name={icon} />
            </i>
            {text}
          </span>
        )
      )}
      <p class="hint">
        {top.row.kind === "supervisor" && !top.row.strategy
          ? "This recording is from an earlier release, which didn't count messages."
          : "Point at a card to see its messages of the last 10 s."}
        {dropped > 0 && ` The arrows leave out ${countOf(dropped, "event")}.`}
      </p>
    </section>
  );
}

function Strategy({ top: { row } }: { readonly top: Branch }): JSX.Element {
  // Older recordings have the strategy only with the details.
  const { strategy = row.strategy, sharedBudget } = detail.value ?? {};
  return (
    <section class="panel-part" aria-label="Restarts">
      <h2>Restarts</h2>
      <p>
        {row.kind === "pool"
          ? "When a member crashes, the others keep running, unless the pool runs out of restarts."
          : strategies.get(strategy) ??
            "It starts its children, and restarts them when they crash."}
      </p>
      {sharedBudget
        ? <Budget {...sharedBudget} />
        : detail.value?.strategy && (
          <p class="hint">
            Each child has its own budget. Beyond that, it waits in a backoff.
          </p>
        )}
    </section>
  );
}

function Budget(budget: RestartBudget): JSX.Element {
  const { left, restarts } = budget;
  const isLimited = restarts !== Number.MAX_SAFE_INTEGER;
  return (
    <p class="hint subtree-budget">
      {restarts <= 10 &&
        Array.from(
          { length: restarts },
          (_, at) => <i key={at} class={at < left ? "" : "spent"} />,
        )}
      {budgetText(budget, "restart")}
      {isLimited && ". Beyond that, it gives up and crashes too."}
    </p>
  );
}

function Crashes({ top }: { readonly top: Branch }): JSX.Element {
  const prefix = top.row.parent === undefined ? "" : `${top.key}/`;
  const latest = crashes.value.filter(({ path, mark }) =>
    mark !== "restarted" && (prefix === "" || isWithin(path, top.key))
  ).slice(-crashesMax).reverse();
  return (
    <section class="panel-part subtree-crashes" aria-label="Latest crashes">
      <h2>Latest crashes</h2>
      {latest.length === 0 && <p class="hint">None.</p>}
      {latest.map(({ path, mark, atMs, causes }) => (
        <QuietButton
          key={path}
          title={causes.join("\nbecause ")}
          onClick={() => {
            explainCrash(path);
            focusPanelIfLost();
          }}
        >
          <Icon name={markLooks[mark].icon} />
          <b>{path === top.key ? top.row.name : path.slice(prefix.length)}</b>
          <span class="hint">{agoText(nowSlow.value - atMs)}</span>
          <span>{causes[0]}</span>
        </QuietButton>
      ))}
    </section>
  );
}

function Members({ listed }: { readonly listed: Branch }): JSX.Element {
  const max = useSignal(pageRows), { ids } = listed.count!;
  const close = useRef<HTMLButtonElement>(null);
  useLayoutEffect(() => {
    const before = document.activeElement as HTMLElement | null;
    close.current!.focus();
    return () => before?.focus();
  }, []);
  const rows = ids.slice(0, max.value)
    .flatMap((id) => moment.value.actors.get(id) ?? []);
  return (
    <section class="panel-part subtree-members" aria-label="Folded actors">
      <h2>
        {nameOf(listed)}
        <button
          type="button"
          class="quiet"
          aria-label="Close the list"
          ref={close}
          onClick={() => listedKey.value = undefined}
        >
          <Icon name="close" />
        </button>
      </h2>
      {rows.map((row) => (
        <QuietButton
          key={row.name}
          onClick={() => select(row.id)}
        >
          <ToneMark tone={toneOf(row)} />
          <b>{row.name}</b>
          <span class="hint">{shortState(row)}</span>
          <Restarts {...row} />
        </QuietButton>
      ))}
      {ids.length > max.value && (
        <button
          type="button"
          onClick={() => max.value += pageRows}
        >
          Show more of the other {countText(ids.length - max.value)}
        </button>
      )}
    </section>
  );
}
