/**
 * A durable actor: its chart with the stored state, and what can be done to it. The right column shows its context and history.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { DurableDetail } from "../../watch/durable.ts";
import { stateText } from "../../watch/frame.ts";
import { ChartView } from "../chart/chart_view.tsx";
import { chartOf, durableId, node, selectDurable, stored } from "../model.ts";
import { askForDurable } from "../requests.ts";
import { sentToStored } from "../send/send_state.ts";
import { Link } from "../shell/buttons.tsx";
import { redirect } from "../shell/fragment.ts";
import { nowSlow } from "../shell/ticks.ts";
import { playhead, record, recording } from "../timeline/playhead.ts";
import { valueShown } from "../timeline/steps.ts";
import { agoText } from "../words/durations.ts";
import { Changes } from "./change.tsx";
import { isTroubled, Key, WaitsFor } from "./durable_row.tsx";
import { Pages } from "./pages.tsx";
import { Refused } from "./refused.tsx";
import { Relatives } from "./relatives.tsx";
import { StepList } from "./step_list.tsx";
import { storedActorOf } from "./stored_actor.ts";
import { useUpdates } from "./updates.ts";

export function ActorView({ id }: { readonly id: string }): JSX.Element {
  const [type = ""] = id.split("/");
  const actor = useSignal<DurableDetail | undefined>(undefined);
  const problem = useSignal<string | undefined>(undefined);
  const update = useUpdates(async () => {
    const from = { node: node.peek() };
    const found = await askForDurable<DurableDetail | null>(from.node, {
      what: "actor",
      id,
    });
    if (!("answer" in found)) {
      problem.value = found.reason;
      return;
    }
    const detail = found.answer ?? undefined;
    const chart = detail?.chart === undefined
      ? undefined
      : await chartOf(detail.chart, from);
    if (durableId.peek() !== id || node.peek() !== from.node) return;
    problem.value = detail ? undefined : "This actor doesn't exist.";
    actor.value = detail;
    if (detail?.waiting?.for === "store") {
      // What was read before stays.
      problem.value = "Its state appears once the store works again.";
      return;
    }
    stored.value = detail && storedActorOf(detail, chart);
    if (!detail) return;
    const changedAtMs = detail.steps[0]?.atMs ?? detail.changedAtMs;
    // Only what happened before the last frame counts as the past.
    if (changedAtMs >= (recording.peek().toMs ?? Infinity)) {
      record({ atMs: changedAtMs + 1 });
    }
  }, sentToStored.value);
  return (
    <section class="chart-pane" aria-label="Statechart">
      <header class="actor-head">
        <div>
          <h2 title={id}>
            <span class="actor-above">
              <Link onClick={() => selectDurable(type)}>{type}</Link>
              {actor.value?.waiting?.parent ? " " : " / "}
            </span>
            <Key actor={actor.value ?? { id }} />
          </h2>
          {actor.value && actor.value.waiting?.for !== "store" && (
            <State actor={actor.value} />
          )}
        </div>
        <div class="actions">
          {actor.value && (
            <Changes
              actor={actor.value}
              onChange={(what) => {
                if (what === "retry") return update();
                redirect();
                selectDurable(type);
              }}
            />
          )}
        </div>
      </header>
      {actor.value && playhead.value === undefined && (
        <p class={`durable-waiting ${isTroubled(actor.value) ? "stuck" : ""}`}>
          <WaitsFor actor={actor.value} />
        </p>
      )}
      <Refused type={type} actor={id} />
      <Relatives {...actor.value} />
      {actor.value && hasSteps(actor.value) &&
        <StepList actor={actor.value} onChange={update} />}
      {!stored.value
        ? <div class="empty">{problem.value ?? "Loading…"}</div>
        : !actor.value?.isFunction && <ChartView />}
    </section>
  );
}

function hasSteps({ isFunction, waiting }: DurableDetail): boolean {
  return (isFunction ?? waiting?.steps ?? waiting?.stepsError) !== undefined;
}

function State({ actor }: { readonly actor: DurableDetail }): JSX.Element {
  const { id, status, changedAtMs, value } = actor;
  const isPast = playhead.value !== undefined;
  const shown = isPast ? stateText(valueShown.value ?? "") : value;
  const tone = isTroubled(actor) ? "troubled" : "plain";
  return (
    <p>
      <span class={`actor-state state-${tone}`}>{shown || status}</span>
      {!isPast && <span>changed {agoText(nowSlow.value - changedAtMs)}</span>}
      {!isPast && <Pages id={id} />}
    </p>
  );
}
