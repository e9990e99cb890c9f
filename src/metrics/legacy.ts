/**
 * Metrics of the first release.
 *
 * @module
 */
import type { Family } from "./registry.ts";
import { earlierReason, earlierState } from "../api/legacy/events.ts";
import { earlierPath } from "../api/legacy/paths.ts";

const earlierValue: Readonly<Record<string, (value: string) => string>> = {
  actor: earlierPath,
  crowd: earlierPath,
  reason: earlierReason,
  state: earlierState,
};

/** Adds the metric that was renamed. With `compat`, the labels of all metrics have their earlier values. */
export function withEarlierMetrics(
  families: readonly Family[],
  compat: boolean,
): readonly Family[] {
  const renamed = families.filter(({ name }) => name === "rookery_pool_members")
    .map((family) =>
      withEarlierLabels({
        ...family,
        name: "rookery_crowd_members",
        help: "Deprecated: use rookery_pool_members.",
        labels: ["crowd"],
      })
    );
  return [...compat ? families.map(withEarlierLabels) : families, ...renamed];
}

function withEarlierLabels(family: Family): Family {
  const samples = [...family.samples].map((sample) => ({
    ...sample,
    labels: sample.labels.map((value, at) =>
      earlierValue[family.labels[at]!]?.(value) ?? value
    ),
  }));
  return { ...family, samples };
}
