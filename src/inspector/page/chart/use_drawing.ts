/**
 * Lays out charts for components.
 *
 * @module
 */
import { useEffect, useState } from "preact/hooks";
import type { ChartNode } from "../../chart/chart.ts";
import type { Drawing } from "./drawing.ts";
import { drawingOf } from "./drawings.ts";
import type { Way } from "./graph.ts";

/** The latest drawing that is ready. After a failure, `retry` tries again. Without `way`, there is no drawing. */
export function useDrawing(chart: ChartNode, way: Way | undefined): {
  readonly drawing?: Drawing;
  readonly hasFailed: boolean;
  readonly retry: () => void;
} {
  const [drawing, setDrawing] = useState<Drawing>();
  const [failures, setFailures] = useState({ count: 0, hasFailed: false });
  useEffect(() => {
    if (!way) return setDrawing(undefined);
    let isCurrent = true;
    drawingOf(chart, way).then(
      (ready) => isCurrent && setDrawing(ready),
      () =>
        isCurrent &&
        setFailures(({ count }) => ({ count, hasFailed: true })),
    );
    return () => isCurrent = false;
  }, [
    chart,
    way?.direction,
    way?.folded,
    way?.footer,
    way?.overviewIn,
    failures.count,
  ]);
  return {
    ...(way && drawing && { drawing }),
    hasFailed: failures.hasFailed,
    retry: () =>
      setFailures(({ count }) => ({ count: count + 1, hasFailed: false })),
  };
}
