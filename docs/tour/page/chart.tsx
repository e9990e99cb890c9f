/**
 * A live statechart. `drawing.css` of the inspector has its colours.
 *
 * @module
 */
import type { JSX, RefObject } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { glyphs } from "../../../src/inspector/page/chart/glyphs.ts";
import { noteGap } from "../../../src/inspector/page/chart/measures.ts";
import type {
  Frame,
  Picture,
  PictureArrow,
  PictureState,
  PictureText,
} from "./picture.ts";

interface ChartProps {
  readonly picture: Picture;
  /** For screen readers. */
  readonly name: string;
  /** State value, such as `making.brewing`. */
  readonly state: string;
  /** Whether its node is dead. */
  readonly isStopped: boolean;
  /** How often it has crashed. */
  readonly restarts: number;
  readonly speed: number;
}

/** How long a state stays red after a crash, in ms. */
const crashedMs = 1_400;

/** Space around the chart, in px. */
const margin = 18;

export function Chart(
  { picture, name, state, isStopped, restarts, speed }: ChartProps,
): JSX.Element {
  const active = activePaths(state);
  const before = useRef(state);
  const arrow = picture.arrows.find(({ from, to }) =>
    before.current !== state && activePaths(before.current).has(from) &&
    !active.has(from) && active.has(to)
  );
  const taken = useRef(arrow);
  if (before.current !== state) taken.current = arrow;
  useEffect(() => {
    before.current = state;
  }, [state]);
  const crashed = useCrash(before.current, restarts);
  const pane = useFollowing(placeOf(picture, state));
  return (
    <div class="tour-chart" ref={pane}>
      <svg
        class={`drawing ${isStopped ? "stopped" : ""}`}
        viewBox={`${-margin} ${-margin} ${picture.width + 2 * margin} ${
          picture.height + 2 * margin
        }`}
        width={picture.width + 2 * margin}
        height={picture.height + 2 * margin}
        role="img"
        aria-label={`${name} is in the state ${state}`}
      >
        {picture.states.filter(isOpen).map((one) => (
          <State
            key={one.path}
            state={one}
            isActive={active.has(one.path)}
            hasCrashed={crashed === one.path}
          />
        ))}
        {picture.arrows.map((one, at) => (
          <g key={at} class={`chart-arrow ${classOf(one)}`}>
            <path class="line" pathLength={1} d={one.line} />
            <path class="head" d={one.head} />
          </g>
        ))}
        {picture.states.filter((one) => !isOpen(one)).map((one) => (
          <State
            key={one.path}
            state={one}
            isActive={active.has(one.path)}
            hasCrashed={crashed === one.path}
          />
        ))}
        {picture.arrows.map((one, at) => (
          one.label && (
            <g key={at} class={`chart-label ${classOf(one)}`}>
              <rect class="ground" {...frameOf(one.label)} rx={8} />
              {one.delayMs !== undefined && active.has(one.from) &&
                !isStopped &&
                (
                  <Timer
                    label={one.label}
                    delayMs={one.delayMs / speed}
                  />
                )}
              {one.label.texts.map((text, at) => <Text key={at} {...text} />)}
            </g>
          )
        ))}
      </svg>
    </div>
  );

  function classOf(one: PictureArrow): string {
    if (one === taken.current) return "taken";
    return active.has(one.from) && !isStopped ? "possible" : "";
  }
}

/** Where the middle of the innermost active state is, from 0 at the chart's left edge to 1 at its right one. */
export function placeOf({ states, width }: Picture, state: string): number {
  const active = activePaths(state);
  const innermost = states.findLast(({ path }) => active.has(path));
  if (!innermost) return 0;
  return (innermost.x + innermost.width / 2 + margin) / (width + 2 * margin);
}

/** Where the chart is wider than the page, keeps that place in view. Until this runs, the style sheet does that. */
function useFollowing(place: number): RefObject<HTMLDivElement | null> {
  const pane = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const box = pane.current!, isFirst = !box.dataset["follows"];
    box.dataset["follows"] = "true";
    const follow = (behavior: ScrollBehavior): void =>
      box.scrollTo({
        left: place * box.scrollWidth - box.clientWidth / 2,
        behavior,
      });
    follow(isFirst ? "instant" : "smooth");
    // A phone that is turned has another width.
    const onResize = (): void => follow("smooth");
    addEventListener("resize", onResize);
    return () => removeEventListener("resize", onResize);
  }, [place]);
  return pane;
}

/** The state in which the actor has just crashed. */
function useCrash(before: string, restarts: number): string | undefined {
  const seen = useRef(restarts);
  const [crashed, setCrashed] = useState<string>();
  useEffect(() => {
    if (restarts <= seen.current) {
      seen.current = restarts;
      return;
    }
    seen.current = restarts;
    setCrashed(before);
    const timer = setTimeout(() => setCrashed(undefined), crashedMs);
    return () => clearTimeout(timer);
  }, [restarts]);
  return crashed;
}

/** The paths of all active states, that of the machine included. */
export function activePaths(state: string): ReadonlySet<string> {
  const paths = new Set([""]);
  for (const part of state.split(", ")) {
    const names = part.split(".");
    for (const at of names.keys()) paths.add(names.slice(0, at + 1).join("."));
  }
  return paths;
}

function isOpen({ kind }: PictureState): boolean {
  return kind === "open" || kind === "region";
}

function State(
  { state, isActive, hasCrashed }: {
    readonly state: PictureState;
    readonly isActive: boolean;
    readonly hasCrashed: boolean;
  },
): JSX.Element {
  const { x, y, width, height, path, name, about, kind, rows } = state;
  const isLeaf = !isOpen(state);
  const rx = isLeaf ? 9 : 14;
  const classes = [
    "chart-state",
    isLeaf ? "leaf" : "open",
    kind,
    ...path === "" ? ["root"] : [],
    ...isActive || hasCrashed ? ["active"] : [],
    ...hasCrashed ? ["crashed"] : [],
  ];
  return (
    <g class={classes.join(" ")}>
      <title>{about}</title>
      <rect
        class="halo"
        x={x - 2}
        y={y - 2}
        width={width + 4}
        height={height + 4}
        rx={rx + 2}
      />
      <rect class="box" {...frameOf(state)} rx={rx} />
      {kind === "final" && (
        <rect
          class="inner"
          x={x + 3}
          y={y + 3}
          width={width - 6}
          height={height - 6}
          rx={rx - 3}
        />
      )}
      {path !== "" && (
        <text class="text-name" x={x + (isLeaf ? 14 : 16)} y={y + 22}>
          {name}
        </text>
      )}
      {rows.map((row, at) => <Text key={at} {...row} />)}
      {state.isInitial && (
        <>
          <path class="start" d={`M${x - 14},${y + 17}L${x},${y + 17}`} />
          <circle class="start-dot" cx={x - 14} cy={y + 17} r={3.5} />
        </>
      )}
    </g>
  );
}

function Text(
  { x, y, glyph, text, font, note }: PictureText,
): JSX.Element {
  return (
    <>
      {glyph && (
        <path
          class={`glyph glyph-${glyph}`}
          transform={`translate(${x - 17},${y - 10.5}) scale(0.8125)`}
          d={glyphs[glyph]}
        />
      )}
      <text x={x} y={y}>
        <tspan class={`text-${font}`}>{text}</tspan>
        {note !== undefined && (
          <tspan class="text-note" dx={noteGap}>{note}</tspan>
        )}
      </text>
    </>
  );
}

/** Fills until the timer fires. */
function Timer(
  { label: { x, y, width, height }, delayMs }: {
    readonly label: Frame;
    readonly delayMs: number;
  },
): JSX.Element {
  const bar = useRef<SVGRectElement>(null);
  useEffect(() => {
    const filling = bar.current!.animate(
      [{ transform: "scaleX(0)" }, { transform: "scaleX(1)" }],
      { duration: delayMs, fill: "both" },
    );
    return () => filling.cancel();
  }, [delayMs]);
  return (
    <rect
      ref={bar}
      class="timer"
      x={x + 7}
      y={y + height - 2.5}
      width={width - 14}
      height={2}
    />
  );
}

function frameOf({ x, y, width, height }: Frame): Frame {
  return { x, y, width, height };
}
