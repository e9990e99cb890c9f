/**
 * The time bar of the selected actor, with the buttons that move through time and those for recordings.
 *
 * @module
 */
import { useSignal } from "@preact/signals";
import type { JSX, TargetedEvent } from "preact";
import { useRef } from "preact/hooks";
import { link, selectedPath, stored } from "../model.ts";
import { Link, QuietButton } from "../shell/buttons.tsx";
import { Icon, type IconName, ToneMark } from "../shell/icons.tsx";
import { nowFast, nowSlow } from "../shell/ticks.ts";
import { isSilent } from "../silence.ts";
import {
  clockText,
  millisText,
  timeText,
  zoneText,
} from "../words/durations.ts";
import { Film } from "./film.tsx";
import { closeRecording, openRecording, saveRecording } from "./files.ts";
import {
  goAlong,
  goLive,
  growth,
  isPlaying,
  opened,
  pauseOrPlay,
  playhead,
  recording,
} from "./playhead.ts";
import { barTime, eventTimes, history } from "./steps.ts";
import { useSize } from "./use_size.ts";

/** The time in view at first, and its limits when zooming, in ms. */
const spanMs = { first: 60_000, min: 1_000, max: 6 * 3_600_000 } as const;

/** The part to the right of now while the page is live. */
const aheadShare = 0.1;

/** The part before the shown moment, after going to one that wasn't in view. */
const beforeShare = 0.6;

export function TimeBar(): JSX.Element {
  const area = useRef<HTMLDivElement>(null);
  const { width } = useSize(area, { width: 800, height: 0 });
  const zoomed = useSignal<number | undefined>(undefined);
  const fromMs = useRef(0);
  selectedPath.value;
  stored.value;
  const shownMs = playhead.value;
  const lastMs = recording.value.toMs ?? 0;
  const isLive = link.value === "live" && shownMs === undefined;
  // Drawing many events is slow, so a live bar follows only the clock.
  if (!isLive) growth.value;
  // The bar of a durable actor ends at the same moment as its scale.
  const liveMs = stored.value ? nowSlow.value : nowFast.value;
  const nowMs = isLive ? Math.max(liveMs, lastMs) : lastMs;
  const atMs = shownMs ?? nowMs;
  const { placeOf } = barTime.value;
  const [now, shown] = [placeOf(nowMs), placeOf(atMs)];
  // At first, all events of a durable actor are in view.
  const firstSpan = stored.value
    ? Math.max(spanMs.min, now - placeOf(eventTimes.peek()[0] ?? nowMs))
    : spanMs.first;
  const span = zoomed.value ?? firstSpan;
  if (shownMs === undefined) {
    const ahead = isLive && !stored.value ? aheadShare : 0;
    fromMs.current = now - span * (1 - ahead);
  } else if (shown < fromMs.current || shown > fromMs.current + span) {
    fromMs.current = shown - span * beforeShare;
  }
  const window = {
    fromMs: fromMs.current,
    toMs: fromMs.current + span,
    width,
  };
  const zoom = (factor: number) => {
    const to = Math.min(spanMs.max, Math.max(spanMs.min, span * factor));
    // The shown moment stays in its place.
    fromMs.current = shown - (shown - fromMs.current) * to / span;
    zoomed.value = to;
  };
  return (
    <section class="time-bar" aria-label="Time">
      <Deck atMs={atMs} />
      <div class="time-film" ref={area}>
        <Film window={window} nowMs={nowMs} zoom={zoom} />
      </div>
      <div class="time-end">
        <LiveButton />
        <Files />
      </div>
    </section>
  );
}

/** The shown time, and buttons to go to other events. */
function Deck({ atMs }: { readonly atMs: number }): JSX.Element {
  const isMoving = isPlaying.value || playhead.value === undefined;
  const crashes = history.peek()?.crashes.map(({ atMs }) => atMs) ?? [];
  return (
    <div class="time-deck">
      <time class="mono" title={`${timeText(atMs)} ${zoneText(atMs)}`}>
        {clockText(atMs)}
        <small>
          {playhead.value === undefined
            ? ` ${zoneText(atMs)}`
            : millisText(atMs)}
        </small>
      </time>
      <div role="group" aria-label="Playback">
        <Tool
          name="Previous event"
          icon="closed"
          act={() => goAlong(eventTimes.peek(), "previous")}
        />
        <Tool
          name={isMoving ? "Pause" : "Play"}
          icon={isMoving ? "pause" : "play"}
          act={pauseOrPlay}
        />
        <Tool
          name="Next event"
          icon="closed"
          act={() => goAlong(eventTimes.peek(), "next")}
        />
        {crashes.length > 0 && (
          <button
            type="button"
            class="quiet time-crashes"
            title="Previous crash"
            aria-label={`Previous crash of ${crashes.length}`}
            onClick={() => goAlong(crashes, "previous")}
          >
            <ToneMark tone="crashed" />
            {crashes.length}
          </button>
        )}
      </div>
    </div>
  );
}

function Tool(
  { name, icon, act }: {
    readonly name: string;
    readonly icon: IconName;
    readonly act: () => void;
  },
): JSX.Element {
  return (
    <QuietButton title={name} aria-label={name} onClick={act}>
      <Icon name={icon} />
    </QuietButton>
  );
}

function LiveButton(): JSX.Element {
  if (opened.value) {
    return (
      <button type="button" class="time-live" onClick={closeRecording}>
        Close file
      </button>
    );
  }
  const isLive = playhead.value === undefined;
  const liveName = isSilent.value ? "Silent" : "Live";
  const name = link.value === "lost"
    ? "Offline"
    : isLive
    ? liveName
    : "Go live";
  return (
    <button
      type="button"
      class="time-live"
      aria-pressed={isLive}
      onClick={goLive}
    >
      {name}
    </button>
  );
}

function Files(): JSX.Element {
  const choose = ({ currentTarget }: TargetedEvent<HTMLInputElement>) => {
    const [file] = currentTarget.files ?? [];
    if (file) openRecording(file);
    // Otherwise the same file can't be chosen again.
    currentTarget.value = "";
  };
  return (
    <div class="time-files">
      <Link title="Save everything recorded so far" onClick={saveRecording}>
        Save
      </Link>
      <label class="link" title="Open a recording">
        Open
        <input
          class="unseen"
          type="file"
          accept=".json,application/json"
          aria-label="Open a recording"
          onChange={choose}
        />
      </label>
    </div>
  );
}
