/**
 * Draws the time bar: a track for each parallel region with its states, ticks for events, and marks for crashes. To the
 * right of now, it shows how long the current states last if only their timers change them.
 *
 * @module
 */
import type { JSX } from "preact";
import { useRef } from "preact/hooks";
import { useChart } from "../chart/use_chart.ts";
import { detail, selectedRow, stored } from "../model.ts";
import { ToneMark } from "../shell/icons.tsx";
import { clockText, durationText, timeText } from "../words/durations.ts";
import { type ActorHistory, phasesOf } from "./actor_history.ts";
import { playhead } from "./playhead.ts";
import {
  type Bar,
  barsOf,
  nextBars,
  pxPerMs,
  scaleOf,
  ticksOf,
  type Window,
} from "./reel.ts";
import { barTime, crashShown, goToCrash, history } from "./steps.ts";

/** Height of the only track, and of each if there are more, in px. */
const trackHeight = { single: 34, more: 23 } as const;

/** Space that a name needs in a bar: for each character, and beside them, in px. */
const charWidth = 6.6, barPadding = 15;

/** Smallest distance between two labels of the scale, in px. */
const labelWidth = 110;

/** From the middle of a label to its end, in px. */
const labelHalfWidth = 28;

/** Smallest width of a pause with a label, in px. */
const pauseWidth = 40;

/** Positions are relative to a time at most this long ago. Larger ones lose precision. */
const epochMsMax = 3_600_000;

/** All times are places on the time bar. */
export function ReelView(
  { window, nowMs, shownMs }: {
    readonly window: Window;
    readonly nowMs: number;
    readonly shownMs: number;
  },
): JSX.Element {
  const { left, moving } = useMotion(window);
  const scale = pxPerMs(window);
  const next = useNextBars(window, nowMs);
  const known = useHistory();
  const phases = known ? phasesOf(known, window.fromMs, nowMs) : [];
  const bars = barsOf(phases, window, nowMs);
  const tracks = Math.max(1, ...bars.map((bar) => bar.tracks));
  const height = tracks === 1 ? trackHeight.single : tracks * trackHeight.more;
  // The current states reach to the edge of the part before now, whose width doesn't change while time passes.
  const endMs = (bar: Bar) => bar.toMs === nowMs ? nowMs + 1_000 : bar.toMs;
  const rowOf = ({ track, tracks }: Bar) => ({
    top: `${height * track / tracks}px`,
    height: `${height / tracks}px`,
  });
  const startOf = ({ fromMs }: Bar) => Math.max(fromMs, window.fromMs);
  const hasName = (bar: Bar) =>
    (bar.toMs - startOf(bar)) * scale >
    bar.name.length * charWidth + barPadding;
  const isNamed = ({ track }: Bar) =>
    bars.some((bar) =>
      bar.track === track && bar.toMs === nowMs && hasName(bar)
    );
  return (
    <div class="film-strip">
      <div class="film-ground" style={{ height: `${height}px` }} />
      <div
        class="film-past"
        style={{
          width: `${Math.max(0, (nowMs - window.fromMs) * scale)}px`,
          height: `${height}px`,
        }}
      >
        <div class="film-moving" key={scale} style={moving}>
          {bars.map((bar) => (
            <div
              key={`${bar.track} ${bar.fromMs}`}
              class={`film-bar ${shownClass(bar, shownMs, nowMs)}`}
              style={{
                ...rowOf(bar),
                left: left(bar.fromMs),
                width: `${Math.max(1, (endMs(bar) - bar.fromMs) * scale)}px`,
              }}
            >
              {hasName(bar) && (
                // The name of a bar that starts before the window stays in view.
                <span
                  style={{ left: `${(startOf(bar) - bar.fromMs) * scale}px` }}
                >
                  {bar.name}
                </span>
              )}
            </div>
          ))}
        </div>
      </div>
      {next.map((bar) => (
        <div
          key={bar.track}
          class={`film-bar ${bar.isDue ? "due" : "open"}`}
          style={{
            ...rowOf(bar),
            left: `${(nowMs - window.fromMs) * scale}px`,
            width: `${(bar.toMs - nowMs) * scale}px`,
          }}
        >
          {!isNamed(bar) && hasName(bar) && <span>{bar.name}</span>}
        </div>
      ))}
      <div class="film-moving" key={scale} style={moving}>
        {ticksOf(known?.steps ?? [], window).map(({ atMs, isTall }) => (
          <i
            key={atMs}
            class={isTall ? "film-tick tall" : "film-tick"}
            style={{ left: left(atMs), top: `${height}px` }}
          />
        ))}
        {useLabels(window).map(({ ms, text }) => (
          <span
            key={ms}
            class="film-label"
            style={{ left: left(ms), top: `${height}px` }}
          >
            {text}
          </span>
        ))}
      </div>
    </div>
  );
}

/** The history of the selected actor, with places instead of times. */
function useHistory(): ActorHistory | undefined {
  const { placeOf, pauses } = barTime.value;
  const known = history.peek();
  if (!known || pauses.length === 0) return known;
  const placed = <T extends { readonly atMs: number }>(one: T): T => ({
    ...one,
    atMs: placeOf(one.atMs),
  });
  return {
    ...known,
    rows: known.rows.map(placed),
    steps: known.steps.map(placed),
  };
}

/** Times of day, or how long the pauses are if they are shortened. */
function useLabels(
  window: Window,
): readonly { readonly ms: number; readonly text: string }[] {
  const { placeOf, pauses } = barTime.value;
  if (!stored.value) {
    // A time that the edge cuts off would read as minutes and seconds.
    const edgeMs = labelHalfWidth / pxPerMs(window);
    return scaleOf(window, labelWidth)
      .filter((ms) => ms > window.fromMs + edgeMs && ms < window.toMs - edgeMs)
      .map((ms) => ({ ms, text: clockText(ms) }));
  }
  return pauses.flatMap(({ fromMs, toMs }) => {
    const [from, to] = [placeOf(fromMs), placeOf(toMs)];
    const hasSpace = (to - from) * pxPerMs(window) > pauseWidth;
    const text = durationText(toMs - fromMs);
    return hasSpace ? [{ ms: (from + to) / 2, text }] : [];
  });
}

/** A button for each crash, which shows the moment before. */
export function CrashMarks(
  { window }: { readonly window: Window },
): JSX.Element {
  const { left, moving } = useMotion(window);
  const crashes = history.peek()?.crashes ?? [], { placeOf } = barTime.value;
  return (
    <div class="film-moving" key={pxPerMs(window)} style={moving}>
      {crashes.filter(({ atMs }) =>
        placeOf(atMs) >= window.fromMs && placeOf(atMs) <= window.toMs
      )
        .map((crash) => (
          <button
            key={crash.atMs}
            type="button"
            class="film-crash"
            style={{ left: left(placeOf(crash.atMs)) }}
            aria-label={`Crash at ${timeText(crash.atMs)}: ${crash.causes[0]}`}
            title={`${crash.causes[0]}\nShow the moment before`}
            onClick={() => goToCrash(crash)}
          >
            <ToneMark tone="crashed" />
          </button>
        ))}
    </div>
  );
}

/** Positions in an element that moves to the left as time passes. CSS makes that smooth between two ticks. */
function useMotion(window: Window): {
  readonly left: (ms: number) => string;
  readonly moving: { readonly transform: string };
} {
  const epochMs = useRef(window.fromMs);
  if (Math.abs(window.fromMs - epochMs.current) > epochMsMax) {
    epochMs.current = window.fromMs;
  }
  const place = (ms: number) => (ms - epochMs.current) * pxPerMs(window);
  return {
    left: (ms) => `${place(ms)}px`,
    moving: { transform: `translateX(${-place(window.fromMs)}px)` },
  };
}

function useNextBars(window: Window, nowMs: number) {
  const row = history.peek() && selectedRow.peek();
  const chart = useChart(row?.chart);
  if (!chart || playhead.value !== undefined || window.toMs <= nowMs) return [];
  if (stored.peek()?.crash) return [];
  const timers = detail.peek()?.timers ?? [];
  return nextBars({ chart, value: row?.value, timers }, nowMs, window.toMs);
}

function shownClass(
  { fromMs, toMs }: Bar,
  shownMs: number,
  nowMs: number,
): string {
  if (fromMs > shownMs) return "later";
  if (shownMs >= toMs && toMs !== nowMs) return "";
  return crashShown.value ? "died" : "shown";
}
