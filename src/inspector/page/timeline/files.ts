/**
 * Saves recordings to files, and opens them.
 *
 * @module
 */
import { batch, type Signal, signal } from "@preact/signals";
import type { ChartNode } from "../../chart/chart.ts";
import { connect, hangUp } from "../connection.ts";
import {
  about,
  begin,
  chartOf,
  learnChart,
  learnNames,
  link,
  moment,
  node,
  select,
  selected,
} from "../model.ts";
import { firstActor } from "../own_actors.ts";
import { announce } from "../shell/announcements.ts";
import { redirect } from "../shell/fragment.ts";
import { apply, emptyMoment } from "../world.ts";
import { opened, recordAfresh, recording, show } from "./playhead.ts";

import type { Recording } from "./recording.ts";
import {
  fileCharsMax,
  readRecording,
  writeRecording,
} from "./recording_file.ts";

/** Whether a file is dragged over the page. */
export const isDragging: Signal<boolean> = signal(false);

/** The node to return to after closing a file. */
let nodeBefore: string | undefined;

export async function saveRecording(): Promise<void> {
  const { title, node: of } = opened.peek() ?? {
    title: about.peek()?.title ?? "system",
    node: node.peek(),
  };
  const text = writeRecording(recording.peek(), {
    title,
    ...(of !== undefined && { node: of }),
    savedAtMs: Date.now(),
    charts: await chartsSeen(),
  });
  const stamp = new Date().toISOString().slice(0, 19).replaceAll(":", "");
  const name = (of ?? title).replace(/[^\w.@-]+/g, "_");
  saveAs(`${name}-${stamp}Z.rookery.json`, "application/json", text);
  announce(`Saved ${(text.length / 1e6).toFixed(1)} MB`);
}

/** Lets the browser save a file. */
export function saveAs(name: string, type: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type }));
  link.download = name;
  link.click();
  // By the next task, the browser has started the download.
  setTimeout(() => URL.revokeObjectURL(link.href));
}

/** Shows a recording instead of a server, or an error. */
export async function openRecording(file: File): Promise<void> {
  const reason = file.size > fileCharsMax
    ? "It is larger than any recording."
    : showRecording(file.name, await file.text());
  announce(
    reason === undefined
      ? `${file.name} is open`
      : `Cannot open ${file.name}. ${reason}`,
    { isBad: reason !== undefined },
  );
}

/** Connects to the server again. */
export function closeRecording(): void {
  redirect();
  batch(() => {
    recordAfresh();
    node.value = nodeBefore;
    about.value = undefined;
    link.value = "connecting";
  });
  connect();
}

/** Opens files that are dropped on the page. Returns a function that ends this. */
export function takeDroppedFiles(): () => void {
  const ending = new AbortController();
  const { signal } = ending;
  addEventListener("dragover", (event) => {
    if (!event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    isDragging.value = true;
  }, { signal });
  addEventListener("dragleave", (event) => {
    if (event.relatedTarget === null) isDragging.value = false;
  }, { signal });
  addEventListener("drop", (event) => {
    const file = event.dataTransfer?.files[0];
    isDragging.value = false;
    if (!file) return;
    event.preventDefault();
    openRecording(file);
  }, { signal });
  return () => ending.abort();
}

/** Returns the reason if the recording can't be shown. */
function showRecording(fileName: string, text: string): string | undefined {
  const read = readRecording(text);
  if (!read.ok) return read.reason;
  const { title, node: of, charts } = read.about;
  redirect();
  hangUp();
  begin();
  learnAll(read.recording);
  batch(() => {
    link.value = "file";
    if (!opened.peek()) nodeBefore = node.peek();
    node.value = of;
    about.value = fileAbout(title);
    show(read.recording);
    opened.value = {
      fileName,
      title,
      ...(of !== undefined && { node: of }),
    };
    for (const [key, chart] of Object.entries(charts)) learnChart(key, chart);
  });
  if (selected.peek() === undefined) select(firstActor(moment.peek()));
  return undefined;
}

/** Events have only the ids of actors, so names of stopped ones are needed too. */
function learnAll(recording: Recording): void {
  let moment = emptyMoment;
  for (const frame of recording.export()) {
    const { all, rows = [] } = frame;
    moment = apply(moment, frame);
    learnNames(moment, all ?? rows);
  }
}

/** Nothing can be done to recorded actors. */
function fileAbout(title: string) {
  const may = { restart: false, crash: false, debug: false, send: false };
  return {
    version: 1 as const,
    title,
    viewer: { name: "", may },
    nodes: [],
    login: false,
  };
}

/** The charts of all recorded actors. */
async function chartsSeen(): Promise<Readonly<Record<string, ChartNode>>> {
  const keys = new Set<string>();
  for (const { all = [], rows = [] } of recording.peek().export()) {
    for (const { chart } of [...all, ...rows]) if (chart) keys.add(chart);
  }
  const charts = await Promise.all(
    [...keys].map(async (key) => [key, await chartOf(key)] as const),
  );
  return Object.fromEntries(
    charts.filter((entry): entry is [string, ChartNode] =>
      entry[1] !== undefined
    ),
  );
}
