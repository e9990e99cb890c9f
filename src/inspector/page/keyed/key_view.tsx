/**
 * One key in memory, live, or else its last save. The view follows it from node to node, and keeps its events meanwhile.
 *
 * @module
 */
import { batch, useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useLayoutEffect, useMemo } from "preact/hooks";
import type { DurableType } from "../../watch/durable.ts";
import type { ActorRow, CrashReport } from "../../watch/frame.ts";
import type { KeyCrashReport, LiveKey, SavedKey } from "../../watch/keyed.ts";
import { ChartView } from "../chart/chart_view.tsx";
import { Pages } from "../durable/pages.tsx";
import { useUpdates } from "../durable/updates.ts";
import {
  durableId,
  light,
  node,
  nowMs,
  selectDurable,
  stored,
} from "../model.ts";
import { askForDurable } from "../requests.ts";
import { sentToStored } from "../send/send_state.ts";
import { Link } from "../shell/buttons.tsx";
import { crashInAddress } from "../shell/crash_link.ts";
import { nowSlow } from "../shell/ticks.ts";
import { HistoryReader } from "../timeline/actor_history.ts";
import { record, recording } from "../timeline/playhead.ts";
import { goToCrash, valueShown } from "../timeline/steps.ts";
import { crashShownMs } from "../tree/tree_row.tsx";
import { agoText, spanText } from "../words/durations.ts";
import { stateOf } from "../words/state_text.ts";
import { toneOf } from "../words/tone.ts";
import { absentRow } from "../world.ts";
import { useSave, useSaves } from "./saves.ts";
import { MissingNote } from "../shell/missing_nodes.tsx";

/** Time from an answer to the next request, in ms. */
const pauseMs = 250;

/** The same for its crashes, for which all hosts are asked. */
const crashesPauseMs = 2_000;

interface Whereabouts
  extends Pick<LiveKey, "node" | "atMs" | "cursor" | "saved"> {
  /** Another one after each crash and move. */
  readonly session: string;
  readonly from?: { readonly node: string; readonly atMs: number } | undefined;
}

export function KeyView(
  { id, type }: { readonly id: string; readonly type: DurableType },
): JSX.Element {
  const place = useSignal<Whereabouts | undefined>(undefined);
  const problem = useSignal<string | undefined>(undefined);
  const isAbsent = useSignal(false);
  const reader = useMemo(() => new HistoryReader(id, []), []);
  useUpdates(
    async () => {
      const asked = node.peek(), before = place.peek();
      const found = await askForDurable<LiveKey | null>(asked, {
        what: "key",
        id,
        node: before?.node,
        cursor: before?.cursor,
      });
      if (durableId.peek() !== id || node.peek() !== asked) return;
      isAbsent.value = "answer" in found && !found.answer;
      if (!("answer" in found) || !found.answer) {
        problem.value = "reason" in found
          ? found.reason
          : "No node says that it runs this key. The next call starts it.";
        return;
      }
      const live = found.answer;
      const from = before && before.node !== live.node
        ? { node: before.node, atMs: live.atMs }
        : before?.from;
      batch(() => {
        problem.value = undefined;
        const { atMs, cursor, saved, row: { id: session } } = live;
        place.value = { node: live.node, atMs, session, cursor, saved, from };
        show(id, type, live, reader);
      });
    },
    sentToStored.value,
    pauseMs,
  );
  const crash = useCrash(
    id,
    reader,
    `${isAbsent.value} ${place.value?.session}`,
  );
  const key = id.slice(type.name.length + 1);
  const saves = useSaves(type, isAbsent.value ? key : undefined)?.saves;
  const save = saves?.find((one) => one.id === id);
  const found = useSave(
    id,
    type.isSaved && isAbsent.value ? `${place.value?.atMs}` : undefined,
  );
  const asleep = found && "answer" in found ? found.answer : undefined;
  // A key that was seen or saved after its crash has run again, and then gone idle.
  const ranAtMs = Math.max(place.value?.atMs ?? 0, save?.changedAtMs ?? 0);
  const isKnown = !type.isSaved || saves !== undefined && found !== undefined;
  const hasEnded = isAbsent.value && isKnown && !asleep &&
    crash !== undefined && crash.atMs >= Math.floor(ranAtMs);
  useLayoutEffect(() => {
    if (asleep) showSaved(id, type, asleep, reader);
    else if (hasEnded) showEnded(type, crash, reader);
    // The key was deleted.
    else if (asleep === null && stored.peek()?.isAsleep) {
      stored.value = undefined;
    }
  }, [asleep, hasEnded, crash]);
  // A link may name a crash of a key that has gone idle since, or whose report arrived after its last update.
  useLayoutEffect(() => {
    if (!crash || crashInAddress.value === undefined) return;
    if (!stored.peek()) showEnded(type, crash, reader);
    else stored.value = { ...stored.peek()!, history: reader.history };
  }, [crash?.sequence, crashInAddress.value]);
  const age = save ? `, from ${agoText(nowSlow.value - save.changedAtMs)}` : "";
  const absence = asleep
    ? `Not in memory. This is its last save${age}. ${
      wakingText(asleep, nowSlow.value)
    }`
    : found && "reason" in found
    ? `Not in memory. Cannot read its last save${age}: ${found.reason}`
    : problem.value;
  const row = stored.value?.row, value = valueShown.value;
  const { node: host, from, saved } = place.value ?? {};
  return (
    <section class="chart-pane" aria-label="Statechart">
      <header class="actor-head">
        <div>
          <h2>
            <span class="actor-above">
              <Link onClick={() => selectDurable(type.name)}>{type.name}</Link>
              {" / "}
            </span>
            {key}
          </h2>
          {row && (
            <p>
              <span class={`actor-state state-${toneOf(row)}`}>
                {stateOf(value === undefined ? row : { ...row, value })}
              </span>
              {hasEnded
                ? <span>on {crash.node}</span>
                : host && (
                  <span>{problem.value ? "last seen on" : "on"} {host}</span>
                )}
              {saved && !isAbsent.value && (
                <span>
                  {saved.atMs === undefined
                    ? "not saved yet"
                    : `saved ${agoText(nowSlow.value - saved.atMs)}`}
                </span>
              )}
              {from && (
                <span>
                  moved from {from.node}, {agoText(nowSlow.value - from.atMs)}
                </span>
              )}
              <Pages id={id} />
            </p>
          )}
        </div>
      </header>
      {crash && (
        <p
          class={`durable-waiting ${
            nowSlow.value - crash.atMs < crashShownMs ? "key-crash" : ""
          }`}
        >
          <Link
            onClick={() => {
              // A key that has gone idle since has no chart yet.
              if (!stored.value) showEnded(type, crash, reader);
              // The shown history lacks a crash that arrived after the key's last update.
              else stored.value = { ...stored.value, history: reader.history };
              goToCrash(crash);
            }}
          >
            Crashed {agoText(nowSlow.value - crash.atMs)}
          </Link>: {crash.causes[0]}
        </p>
      )}
      {isAbsent.value && <MissingNote />}
      {row && absence && <p class="durable-waiting">{absence}</p>}
      {row ? <ChartView /> : <div class="empty">{absence ?? "Loading…"}</div>}
    </section>
  );
}

/** Adds the crashes of a key to its history, and returns the latest one. It asks at once when `cue` changes. */
function useCrash(
  id: string,
  reader: HistoryReader,
  cue: string,
): KeyCrashReport | undefined {
  const latest = useSignal<KeyCrashReport | undefined>(undefined);
  useUpdates(
    async () => {
      const found = await askForDurable<KeyCrashReport[] | null>(node.peek(), {
        what: "crashes",
        id,
      });
      // The key's own request says why the node doesn't answer.
      if (!("answer" in found) || !found.answer) return;
      // Each node has its own keys for charts.
      const crashes = found.answer.map(({ chart: _, ...crash }) => crash);
      reader.add({ atMs: 0, crashes });
      latest.value = reader.history.crashes.at(-1) as KeyCrashReport;
    },
    cue,
    crashesPauseMs,
  );
  return latest.value;
}

function wakingText(
  { timers: [next], dueAtMs }: SavedKey,
  atMs: number,
): string {
  const due = (ms: number): string =>
    ms > atMs
      ? `is due in ${spanText(ms - atMs)}`
      : `was due ${agoText(atMs - ms)}`;
  if (!next) return "The next call loads it.";
  const timer = `Its next timer ${due(next.atMs)}`;
  // Loops don't wake a key, and rows of earlier releases have no due time.
  return dueAtMs === undefined || dueAtMs > Math.ceil(next.atMs)
    ? `${timer}, but waits until the key is loaded.`
    : `${timer}. A host loads the key for it.`;
}

function showSaved(
  id: string,
  type: DurableType,
  { value, status, context, timers, postponed }: SavedKey,
  reader: HistoryReader,
): void {
  const row = absentRow(id, type.chart, { status, value });
  reader.add({ atMs: nowMs(), all: [row] });
  const detail = { id, context, timers, postponed, mailbox: 0 },
    { history } = reader;
  stored.value = { row, detail, history, logs: [], isAsleep: true };
}

/** Shows a key that doesn't run as it was before its crash. */
function showEnded(
  type: DurableType,
  crash: CrashReport,
  reader: HistoryReader,
): void {
  const { path: id, atMs, value = {} } = crash;
  const row = absentRow(id, type.chart, { status: "error", value });
  // Without states, so that their bars end here.
  reader.add({ atMs, all: [{ ...row, value: {} }] });
  const { history } = reader;
  stored.value = { row, detail: undefined, history, logs: [], crash };
}

function show(
  id: string,
  { chart }: DurableType,
  live: LiveKey,
  reader: HistoryReader,
): void {
  const { atMs } = live;
  // The page loads charts from the shown node, and each node has its own keys for them.
  const { chart: _, ...own } = live.row;
  const row: ActorRow = {
    ...own,
    id,
    name: id,
    ...chart !== undefined && { chart },
  };
  // On the shown node, the id of the sender may belong to another actor.
  const steps = live.steps.map(({ from: _, ...step }) => ({ ...step, to: id }));
  reader.add({ atMs, all: [row], steps });
  stored.value = {
    row,
    detail: { ...live.detail, id },
    history: reader.history,
    logs: [],
  };
  const taken = steps.flatMap(({ fired = [] }) => fired);
  if (taken.length > 0) light(taken);
  // Only what happened before the last frame counts as the past.
  const lastMs = steps.at(-1)?.atMs ?? 0;
  if (lastMs >= (recording.peek().toMs ?? Infinity)) {
    record({ atMs: lastMs + 1 });
  }
}
