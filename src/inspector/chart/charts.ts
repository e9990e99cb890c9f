/**
 * The charts of all machines seen so far. The key of a chart is the machine's id, with a number added if a different machine has
 * the same id. Machines with equal charts share a key.
 *
 * @module
 */
import { type ChartNode, chartOf } from "./chart.ts";
import type { Logic } from "../../otp/mod.ts";

/** Most charts kept. This matters for programs that generate machines at run time. */
export const chartsMax = 1_000;

export class Charts {
  readonly #charts = new Map<string, ChartNode>();
  readonly #keysByText = new Map<string, string>();
  readonly #keys = new WeakMap<ChartNode, string>();

  get(key: string): ChartNode | undefined {
    return this.#charts.get(key);
  }

  /** By key. */
  all(): Readonly<Record<string, ChartNode>> {
    return Object.fromEntries(this.#charts);
  }

  /** The key of a machine's chart; undefined for other logic, or when full. */
  keyOf(logic: Logic): string | undefined {
    const chart = chartOf(logic);
    if (!chart) return undefined;
    const known = this.#keys.get(chart);
    if (known !== undefined) return known;
    const key = this.add(chart);
    if (key !== undefined) this.#keys.set(chart, key);
    return key;
  }

  /** Returns the key of a chart, which may come from another node; undefined when full. */
  add(chart: ChartNode): string | undefined {
    const text = JSON.stringify(chart);
    const alike = this.#keysByText.get(text);
    if (alike !== undefined || this.#charts.size >= chartsMax) return alike;
    let key = chart.id;
    for (let at = 2; this.#charts.has(key); at++) key = `${chart.id}~${at}`;
    this.#charts.set(key, chart);
    this.#keysByText.set(text, key);
    return key;
  }
}
