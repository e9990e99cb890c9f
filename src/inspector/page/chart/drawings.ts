/**
 * Lays out charts in the browser: ELK runs in a worker, and text is measured in the fonts of the page. Results are cached.
 *
 * @module
 */
import type { ChartNode } from "../../chart/chart.ts";
import type { Drawing } from "./drawing.ts";
import { ElkThread } from "./elk_thread.ts";
import type { Way } from "./graph.ts";
import { layoutOf } from "./layout.ts";
import type { Font, Measure } from "./measures.ts";

const workerUrl = "./inspector/elk-worker.js";

/** As in `drawing.css`. */
const fonts: Readonly<Record<Font, readonly [font: string, family: string]>> = {
  name: ["600 13px", "--sans"],
  event: ["500 11.5px", "--mono"],
  timer: ["500 11.5px", "--sans"],
  note: ["400 11.5px", "--sans"],
};

const drawings = new WeakMap<ChartNode, Map<string, Promise<Drawing>>>();
let elk: ElkThread | undefined;

/** Lays out a chart. Failures are not cached. */
export function drawingOf(chart: ChartNode, way: Way): Promise<Drawing> {
  const known = drawings.get(chart) ?? new Map<string, Promise<Drawing>>();
  drawings.set(chart, known);
  const key = JSON.stringify({ ...way, folded: [...way.folded].sort() });
  const drawing = known.get(key) ?? layout(chart, way);
  known.set(key, drawing);
  drawing.catch(() => known.delete(key));
  return drawing;
}

/** Loads ELK before the first chart needs it. */
export function warmUp(): void {
  elkNow();
}

async function layout(chart: ChartNode, way: Way): Promise<Drawing> {
  const measure = await measureNow();
  return layoutOf(chart, (graph) => elkNow().layout(graph), measure, way);
}

function elkNow(): ElkThread {
  if (!elk || elk.isOver) elk = new ElkThread(workerUrl);
  return elk;
}

/** Measures in the current fonts, after they have been loaded. */
async function measureNow(): Promise<Measure> {
  const style = getComputedStyle(document.documentElement);
  const css = new Map(
    Object.entries(fonts).map(([name, [font, family]]) =>
      [name, `${font} ${style.getPropertyValue(family)}`] as const
    ),
  );
  await Promise.all([...css.values()].map((font) => document.fonts.load(font)));
  const pen = document.createElement("canvas").getContext("2d")!;
  pen.textRendering = "geometricPrecision";
  return (text, font) => {
    pen.font = css.get(font)!;
    return pen.measureText(text).width;
  };
}
