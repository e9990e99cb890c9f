/**
 * Which part of the page is open. A phone shows one at a time. Larger screens show all of them, but either the chart or
 * the cluster.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";

export type Part = "actors" | "chart" | "events" | "cluster";

export const part: Signal<Part> = signal("chart");

/** Key of the tab that is open in the cluster, such as `overlay town`; undefined for the first. */
export const clusterSubject: Signal<string | undefined> = signal(undefined);
