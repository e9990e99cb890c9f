/**
 * The map of the cluster: its nodes, their connections, and the messages between them.
 *
 * @module
 */
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { ActorView, ClusterView, Place } from "../view.ts";
import { fly, type Point } from "./flight.ts";

interface MapProps {
  readonly view: ClusterView;
  /** The actor whose chart is shown. */
  readonly actor: ActorView | undefined;
  readonly onNode: (place: Place) => void;
}

/** Size of a node, in px. */
const card = { width: 168, height: 80 } as const;

/** The middle of each node, by the width of the map. */
const layouts = {
  wide: {
    width: 780,
    height: 250,
    north: { x: 110, y: 56 },
    west: { x: 670, y: 56 },
    south: { x: 390, y: 194 },
  },
  narrow: {
    width: 372,
    height: 250,
    north: { x: 88, y: 44 },
    west: { x: 284, y: 44 },
    south: { x: 186, y: 204 },
  },
} as const;

/** Below this width of the map, in px, nodes move together. */
const wideFrom = 600;

const links: readonly (readonly [Place, Place])[] = [
  ["north", "west"],
  ["north", "south"],
  ["south", "west"],
];

export function ClusterMap({ view, actor, onNode }: MapProps): JSX.Element {
  const map = useRef<SVGSVGElement>(null);
  const flights = useRef<SVGGElement>(null);
  const [isWide, setIsWide] = useState(true);
  const layout = layouts[isWide ? "wide" : "narrow"];
  useLayoutEffect(() => {
    const observer = new ResizeObserver(([entry]) =>
      setIsWide(entry!.contentRect.width >= wideFrom)
    );
    observer.observe(map.current!);
    return () => observer.disconnect();
  }, []);
  const { messages, nodes, cutOff } = view;
  useEffect(() => {
    for (const [from, to] of messages) {
      fly(flights.current!, layout[from], layout[to]);
    }
  }, [view]);
  const areConnected = (a: Place, b: Place) =>
    nodes.some(({ place, connected }) => place === a && connected.includes(b));
  return (
    <svg
      ref={map}
      class="tour-map"
      viewBox={`0 0 ${layout.width} ${layout.height}`}
      role="group"
      aria-label="Map of the cluster"
    >
      {links.map(([a, b]) => (
        <Link
          key={a + b}
          from={layout[a]}
          to={layout[b]}
          isUp={areConnected(a, b) && areConnected(b, a)}
          isCut={cutOff === a || cutOff === b}
        />
      ))}
      <g class="flights" ref={flights} />
      {nodes.map((node) => (
        <NodeCard
          key={node.place}
          {...node}
          middle={layout[node.place]}
          isCutOff={cutOff === node.place}
          onClick={() => onNode(node.place)}
        />
      ))}
      {actor && <Chip actor={actor} middles={layout} />}
    </svg>
  );
}

function Link(
  { from, to, isUp, isCut }: {
    readonly from: Point;
    readonly to: Point;
    readonly isUp: boolean;
    readonly isCut: boolean;
  },
): JSX.Element {
  const x = (from.x + to.x) / 2;
  const y = (from.y + to.y) / 2;
  return (
    <g class={`link ${isUp ? "up" : "down"}`}>
      <path d={`M${from.x},${from.y}L${to.x},${to.y}`} />
      {isCut && (
        <g class="cut">
          <circle cx={x} cy={y} r={11} />
          <path
            d={`M${x - 4},${y - 4}l8,8M${x + 4},${y - 4}l-8,8`}
          />
        </g>
      )}
    </g>
  );
}

function NodeCard(
  { place, state, middle: { x, y }, isCutOff, onClick }:
    & ClusterView["nodes"][number]
    & {
      readonly middle: Point;
      readonly isCutOff: boolean;
      readonly onClick: () => void;
    },
): JSX.Element {
  const left = x - card.width / 2;
  const top = y - card.height / 2;
  const verb = state === "dead" ? "Start" : "Kill";
  const shown = isCutOff && state === "running" ? "cut off" : state;
  return (
    <g
      class={`node ${state}`}
      role="button"
      tabIndex={0}
      aria-label={`${verb} ${place}, which is ${shown}`}
      onClick={onClick}
      onKeyDown={(event) => {
        if (event.key !== "Enter" && event.key !== " ") return;
        event.preventDefault();
        onClick();
      }}
    >
      <title>{`${verb} ${place}`}</title>
      <rect class="case" x={left} y={top} {...card} rx={12} />
      <circle class="lamp" cx={left + 19} cy={top + 22} r={4} />
      <text class="node-name" x={left + 31} y={top + 27}>{place}</text>
      <text class="node-state" x={left + card.width - 14} y={top + 26.5}>
        {shown}
      </text>
    </g>
  );
}

/** Moves to the node that continues the actor. */
function Chip(
  { actor: { name, place, isRunning }, middles }: {
    readonly actor: ActorView;
    readonly middles: Readonly<Record<Place, Point>>;
  },
): JSX.Element {
  const chip = useRef<SVGGElement>(null);
  const shown = useRef({ place, name });
  const { x, y } = middles[place];
  useLayoutEffect(() => {
    const before = shown.current;
    shown.current = { place, name };
    if (before.place === place || before.name !== name) return;
    const from = middles[before.place];
    chip.current!.animate(
      [
        { transform: `translate(${from.x - x}px, ${from.y - y}px)` },
        { transform: "none" },
      ],
      { duration: 700, easing: "cubic-bezier(0.3, 0, 0.1, 1)" },
    );
  }, [place, name]);
  const width = card.width - 24;
  return (
    <g class={`chip ${isRunning ? "" : "lost"}`} ref={chip}>
      <rect x={x - width / 2} y={y} width={width} height={28} rx={7} />
      <text x={x} y={y + 18.5}>{name}</text>
    </g>
  );
}
