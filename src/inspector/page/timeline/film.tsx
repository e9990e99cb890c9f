/**
 * The part of the time bar that can be dragged.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX, TargetedPointerEvent } from "preact";
import { eventText } from "../../chart/trigger.ts";
import { timeText } from "../words/durations.ts";
import { type ActorHistory, phasesOf } from "./actor_history.ts";
import { goLive, goTo, isPlaying, playhead, recording } from "./playhead.ts";
import { leavesOf, pxPerMs, type Window } from "./reel.ts";
import { CrashMarks, ReelView } from "./reel_view.tsx";
import { barTime, eventTimes, history, valueShown } from "./steps.ts";

/** A pointer this close to an event goes to it, in px. */
const snapPx = 4;

/** What the keys do, besides those of the whole page. */
const keys: Readonly<Record<string, (shownMs: number) => void>> = {
  ArrowLeft: (ms) => moveBy(-1_000, ms),
  ArrowRight: (ms) => moveBy(1_000, ms),
  PageDown: (ms) => moveBy(-10_000, ms),
  PageUp: (ms) => moveBy(10_000, ms),
  Home: () => goTo(startMs()),
  End: goLive,
};

function moveBy(ms: number, shownMs: number): void {
  const { placeOf, timeAt } = barTime.peek();
  goTo(Math.max(startMs(), timeAt(placeOf(shownMs) + ms)));
}

const zoomKeys: Readonly<Record<string, number>> = { "+": 0.5, "-": 2 };

export function Film(
  { window, nowMs, zoom }: {
    readonly window: Window;
    /** The end of what is known. */
    readonly nowMs: number;
    /** Shows this many times as much. */
    readonly zoom: (factor: number) => void;
  },
): JSX.Element {
  const hoverMs = useSignal<number | undefined>(undefined);
  const shownMs = playhead.value ?? nowMs;
  const scale = pxPerMs(window);
  const { placeOf, timeAt } = barTime.value;
  const left = (ms: number) => `${(placeOf(ms) - window.fromMs) * scale}px`;

  const timeOf = (
    { clientX, currentTarget }: TargetedPointerEvent<HTMLElement>,
  ) => {
    const x = clientX - currentTarget.getBoundingClientRect().left;
    const inside = Math.max(0, Math.min(window.width, x));
    const place = window.fromMs + inside / scale;
    const distance = (atMs: number) => Math.abs(placeOf(atMs) - place);
    const [nearest] = eventTimes.peek()
      .filter((atMs) => distance(atMs) * scale <= snapPx)
      .toSorted((a, b) => distance(a) - distance(b));
    return nearest ?? timeAt(place);
  };
  const onPointerDown = (event: TargetedPointerEvent<HTMLElement>) => {
    if (event.button !== 0) return;
    event.currentTarget.setPointerCapture(event.pointerId);
    isPlaying.value = false;
    goTo(timeOf(event));
  };
  const onPointerMove = (event: TargetedPointerEvent<HTMLElement>) => {
    const ms = timeOf(event);
    hoverMs.value = ms;
    if (event.currentTarget.hasPointerCapture(event.pointerId)) goTo(ms);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    const { key, ctrlKey, metaKey, altKey } = event;
    const act = keys[key];
    const factor = zoomKeys[key];
    if ((!act && !factor) || ctrlKey || metaKey || altKey) return;
    event.preventDefault();
    if (factor) return zoom(factor);
    isPlaying.value = false;
    act!(shownMs);
  };

  return (
    <div class={playhead.value === undefined ? "film live" : "film"}>
      <div
        class="film-slider"
        role="slider"
        tabIndex={0}
        aria-label="Shown moment"
        aria-valuemin={0}
        aria-valuemax={Math.round(placeOf(nowMs) - window.fromMs)}
        aria-valuenow={Math.round(placeOf(shownMs) - window.fromMs)}
        aria-valuetext={[
          timeText(shownMs),
          ...leavesOf(valueShown.value).map((leaf) => leaf.join(".")),
        ].join(", ")}
        onPointerDown={onPointerDown}
        onPointerMove={onPointerMove}
        onPointerLeave={() => hoverMs.value = undefined}
        onKeyDown={onKeyDown}
        onWheel={(event) => {
          event.preventDefault();
          zoom(Math.exp(event.deltaY / 400));
        }}
      >
        <ReelView
          window={window}
          nowMs={placeOf(nowMs)}
          shownMs={placeOf(shownMs)}
        />
        <div class="film-head" style={{ left: left(shownMs) }} />
      </div>
      <CrashMarks window={window} />
      {hoverMs.value !== undefined && history.value && (
        <Peek
          history={history.value}
          atMs={hoverMs.value}
          left={left(hoverMs.value)}
        />
      )}
    </div>
  );
}

/** The first time that the page knows something about. */
function startMs(): number {
  const [first = Infinity] = eventTimes.peek();
  return Math.min(first, recording.peek().fromMs ?? first);
}

/** What happened at the time under the pointer. */
function Peek(
  { history, atMs, left }: {
    readonly history: ActorHistory;
    readonly atMs: number;
    readonly left: string;
  },
): JSX.Element {
  const step = history.steps.find((one) => one.atMs === atMs);
  const [phase] = phasesOf(history, atMs, atMs);
  return (
    <div class="film-peek floating" style={{ left }}>
      <span class="mono">{timeText(atMs)}</span>
      {step && <strong>{eventText(step.type)}</strong>}
      <span>
        {leavesOf(phase?.value).map((leaf) => leaf.at(-1)).join(" · ")}
      </span>
    </div>
  );
}
