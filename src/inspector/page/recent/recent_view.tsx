/**
 * Searches the recent events of all nodes, and lists them by time.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import {
  useEffect,
  useLayoutEffect,
  useMemo,
  useRef,
  useState,
} from "preact/hooks";
import { recentTextMax, soughtText, whyNoMatch } from "../../watch/recent.ts";
import { link } from "../model.ts";
import { redirect } from "../shell/fragment.ts";
import { Icon } from "../shell/icons.tsx";
import { isNarrow } from "../shell/narrow.ts";
import { countOf } from "../words/durations.ts";
import { foldsOf } from "./folds.ts";
import { RecentDetail } from "./recent_detail.tsx";
import {
  HowToGetDetails,
  HowToTurnOn,
  isOff,
  lacksDetails,
  Reach,
  Switch,
} from "./recent_nodes.tsx";
import { RecentRows } from "./recent_rows.tsx";
import {
  clicked,
  idOf,
  onlyTroubles,
  openEvent,
  openId,
  sought,
} from "./recent_state.ts";
import { useRecent } from "./use_recent.ts";
import { WaitingNow } from "./waiting_now.tsx";

/** Pause after a key before the nodes are asked. */
const typingMs = 250;

export function RecentView(): JSX.Element {
  const text = useSettled(sought.value.trim()), current = openId.value;
  const switches = useSignal(0);
  const isPointedAt = useSignal(false), isScrolled = useSignal(false);
  // New rows would move those that somebody reads.
  const isHeld = isPointedAt.value || isScrolled.value || current !== undefined;
  const query = { text, ...onlyTroubles.value && { troubles: "true" } };
  const { answer, latest, problem } = useRecent(query, isHeld, switches.value);
  const { otherCase, nodes = [] } = answer ?? {};
  const events = otherCase ?? answer?.events ?? [];
  const folds = useMemo(() => foldsOf(events, soughtText(text)), [answer]);
  const event = [clicked.value, ...events].find((one) =>
    one && idOf(one) === current
  );
  const list = useRef<HTMLDivElement>(null);
  const openRow = useRef<HTMLElement | null>(null);
  useLayoutEffect(() => {
    if (!answer) isScrolled.value = isPointedAt.value = false;
    const closed = openRow.current;
    openRow.current = list.current!.querySelector("[aria-current=true]");
    if (openRow.current) openRow.current.scrollIntoView({ block: "nearest" });
    // The focus was in the chart that has just closed.
    else if (closed && document.activeElement === document.body) closed.focus();
    else if (!isScrolled.value) {
      list.current!.scrollTop = list.current!.scrollHeight;
    }
  }, [answer, current]);
  const answered = nodes.filter((node) => !("unknown" in node)).length;
  const isAllOff = answered === 0 && nodes.some(isOff);
  return (
    <div class={current === undefined ? "recent" : "recent recent-split"}>
      <section class="recent-search" aria-label="Recent events">
        <header class="actor-head">
          <div>
            <h2>Recent events</h2>
            <p>
              {isAllOff
                ? "Off"
                : answer
                ? `${countOf(events.length, "event")} from ${
                  countOf(answered, "node")
                }`
                : link.value === "live"
                ? "Searching…"
                : "Not connected"}
              {isHeld && <span>paused while you read</span>}
            </p>
          </div>
          <Switch nodes={nodes} onChange={() => switches.value++} />
        </header>
        <Fields />
        {problem && <p class="durable-problem" role="status">{problem}</p>}
        {otherCase && (
          <p class="recent-note" role="status">
            No event matches exactly. These match in another letter case.
          </p>
        )}
        <div
          ref={list}
          class="recent-list"
          onPointerMove={({ pointerType, target }) =>
            isPointedAt.value = pointerType === "mouse" &&
              (target as Element).closest("li") !== null}
          onPointerLeave={() => isPointedAt.value = false}
          onScroll={({ currentTarget: box }) =>
            isScrolled.value =
              box.scrollTop + box.clientHeight < box.scrollHeight - 2}
        >
          {events.length > 0
            ? <RecentRows folds={folds} current={current} open={openEvent} />
            : answer && (
              <div class="empty">
                <strong>
                  {isAllOff ? "Recent events are off" : "No event matches"}
                </strong>
                {isAllOff ? <HowToTurnOn /> : text &&
                  (
                    <>
                      <span>{whyNoMatch}</span>
                      {nodes.some(lacksDetails) && <HowToGetDetails />}
                    </>
                  )}
              </div>
            )}
        </div>
        <WaitingNow nodes={latest?.nodes ?? []} />
        {!nodes.every(isOff) && <Reach nodes={nodes} hasAdvice={!isAllOff} />}
      </section>
      {current !== undefined && (event || answer) && (
        <RecentDetail
          event={event}
          isBrief={nodes.some((it) =>
            it.node === event?.node && lacksDetails(it)
          )}
        />
      )}
    </div>
  );
}

function Fields(): JSX.Element {
  const field = useRef<HTMLInputElement>(null);
  useLayoutEffect(() => {
    // On a phone, the keyboard would cover the list.
    if (!isNarrow.peek()) field.current!.focus();
  }, []);
  return (
    <div class="recent-fields">
      <label class="durable-search">
        <Icon name="search" />
        <input
          ref={field}
          type="search"
          aria-label="Search recent events"
          placeholder="Id, actor, event or state"
          autocomplete="off"
          autocapitalize="off"
          spellcheck={false}
          maxLength={recentTextMax}
          value={sought.value}
          onInput={({ currentTarget }) => {
            redirect();
            sought.value = currentTarget.value;
            openEvent(undefined);
          }}
        />
      </label>
      <button
        type="button"
        aria-pressed={onlyTroubles.value}
        onClick={() => onlyTroubles.value = !onlyTroubles.value}
      >
        Only ignored, failed and dropped
      </button>
    </div>
  );
}

/** The text as it was at the last pause in typing. */
function useSettled(text: string): string {
  const [settled, setSettled] = useState(text);
  useEffect(() => {
    const timer = setTimeout(setSettled, typingMs, text);
    return () => clearTimeout(timer);
  }, [text]);
  return settled;
}
