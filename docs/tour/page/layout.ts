/**
 * Draws the machine that a visitor writes. Loaded when the editor is used.
 *
 * @module
 */
import "../../../src/inspector/page/polyfills.ts";
import type { ChartNode } from "../../../src/inspector/chart/chart.ts";
import { ElkThread } from "../../../src/inspector/page/chart/elk_thread.ts";
import { layoutOf } from "../../../src/inspector/page/chart/layout.ts";
import { type Picture, pictureOf } from "./picture.ts";
import { textWidth } from "./text_widths.ts";

const elkUrl = new URL("./inspector/elk-worker.js", import.meta.url).href;

let elk: ElkThread | undefined;

export async function draw(chart: ChartNode): Promise<Picture> {
  if (!elk || elk.isOver) elk = new ElkThread(elkUrl);
  const thread = elk;
  return pictureOf(
    await layoutOf(chart, (graph) => thread.layout(graph), textWidth, {
      direction: "RIGHT",
      folded: new Set(),
    }),
  );
}
