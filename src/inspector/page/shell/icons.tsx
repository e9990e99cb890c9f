/**
 * Icons of 16 px in the colour of the text around them.
 *
 * @module
 */
import type { JSX } from "preact";
import type { Tone } from "../words/tone.ts";

/** Drawn as lines of 1.5 px. */
const paths = {
  back: "M10 4l-4 4 4 4",
  supervisor: "M8 2.5v3.5M3.5 13V9.5h9V13M8 6v7M6.5 2.5h3",
  pool: "M4.5 5.5h7v7h-7zM6.5 3.5h7v7M2.5 7.5v7h7",
  port: "M2.5 8h5M7.5 4.5v7M7.5 5.5h3a2.5 2.5 0 0 1 0 5h-3M13 8h1.5",
  machine: "M2.5 3h5v3.5h-5zM8.5 9.5h5V13h-5zM5 6.5v4.75h3.5",
  promise:
    "M4.5 2.5h7M4.5 13.5h7M5.5 2.5c0 3 5 3 5 5.5s-5 2.5-5 5.5M10.5 2.5c0 3-5 3-5 5.5s5 2.5 5 5.5",
  callback: "M10.5 3.5l3 3-3 3M13.5 6.5h-7a4 4 0 0 0 0 6.5",
  observable:
    "M2 8s2.2-4 6-4 6 4 6 4-2.2 4-6 4-6-4-6-4zM8 6.5a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3z",
  transition: "M2.5 8h10M9.5 5l3 3-3 3",
  other: "M8 2.5a5.5 5.5 0 1 0 0 11 5.5 5.5 0 0 0 0-11z",
  search: "M7 2.5a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9zM10.5 10.5l3 3",
  closed: "M6 4l4 4-4 4",
  open: "M4 6l4 4 4-4",
  restart: "M13 8a5 5 0 1 1-1.5-3.6M13 2.5v3h-3",
  crash: "M9 1.5 4 9h3.5L6.5 14.5 12 6.5H8.5z",
  debug: "M3 3.5h10v9H3zM5 6.5l1.5 1.5L5 9.5M8 10h3",
  pause: "M5.5 3.5v9M10.5 3.5v9",
  play: "M5 3.5l7.5 4.5L5 12.5z",
  end: "M8 2.5v8M4.5 7 8 10.5 11.5 7M3.5 13.5h9",
  leave: "M6.5 2.5h-4v11h4M6 8h7.5M10.5 5l3 3-3 3",
  cluster:
    "M8 2a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3zM3.5 10.5a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3zM12.5 10.5a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3zM7.3 4.8 4.3 10.7M8.7 4.8l3 5.9M5 12h6",
  history: "M2.5 8A5.5 5.5 0 1 0 4.5 3.7M2.5 2.5v3h3M8 5v3.2l2.2 1.3",
  timer: "M8 3.5a5 5 0 1 0 0 10 5 5 0 0 0 0-10zM8 6v2.5l1.5 1.5M6.5 1.5h3",
  close: "M4 4l8 8M12 4l-8 8",
  lost: "M8 2.5 14 13H2zM8 6.5v3M8 11v.6",
  list: "M3 4.5h10M3 8h10M3 11.5h10",
  infrastructure: "M3 3.5h10V7H3zM3 9h10v3.5H3zM5 5.25h.01M5 10.75h.01",
  event: "M3 8h9.5M9 4.5 12.5 8 9 11.5",
  died: "M4 4l8 8M12 4l-8 8",
  done: "M3.5 8.5l3 3 6-7",
  copy: "M5.5 5.5h7v7h-7zM3.5 10.5v-7h7",
  durable:
    "M3 4.5c0-1.1 2.2-2 5-2s5 .9 5 2-2.2 2-5 2-5-.9-5-2zM3 4.5v7c0 1.1 2.2 2 5 2s5-.9 5-2v-7M3 8c0 1.1 2.2 2 5 2s5-.9 5-2",
  remove: "M3 4.5h10M6 4.5v-2h4v2M4.5 4.5l.5 9h6l.5-9",
  full: "M9.5 2.5h4v4M13.5 2.5 9 7M6.5 13.5h-4v-4M2.5 13.5 7 9",
  follow:
    "M8 2.5v2M8 11.5v2M2.5 8h2M11.5 8h2M8 5.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5z",
  fold:
    "M3 5.5h10M3 10.5h10M8 1.5v2.5L6.5 3M8 4l1.5-1M8 14.5V12l-1.5 1M8 12l1.5 1",
  direction: "M3 4h7a3 3 0 0 1 3 3v5M10.5 9.5 13 12l2-2.5",
  fit: "M3 6V3h3M10 3h3v3M13 10v3h-3M6 13H3v-3",
} as const;

export type IconName = keyof typeof paths;

export function Icon({ name }: { readonly name: IconName }): JSX.Element {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}

const dot = <circle cx="5" cy="5" r="2.5" />;

const shapes: Readonly<Record<Tone, JSX.Element>> = {
  healthy: dot,
  waiting: dot,
  troubled: <path d="M5 .6 9.6 9H.4z" />,
  crashed: (
    <path d="M2 .5 5 3.5 8 .5 9.5 2 6.5 5l3 3L8 9.5 5 6.5 2 9.5.5 8l3-3-3-3z" />
  ),
  ended: <rect x="2" y="2" width="6" height="6" />,
  plain: dot,
};

/** The condition of an actor. Each has a shape of its own, so that it doesn't depend on colours. */
export function ToneMark(
  { tone, isBusy = false }: {
    readonly tone: Tone;
    /** Whether it received events just now. */
    readonly isBusy?: boolean;
  },
): JSX.Element {
  const shape = shapes[tone];
  const isLit = isBusy && shape === dot;
  return (
    <svg
      class={`tone tone-${tone} ${isLit ? "busy" : ""}`}
      viewBox="0 0 10 10"
      aria-hidden="true"
    >
      {isLit ? <circle cx="5" cy="5" r="4" /> : shape}
    </svg>
  );
}
