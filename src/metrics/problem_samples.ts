/**
 * The metrics of problems, and of the operations in which the detectors look for them.
 *
 * @module
 */
import type { Detectors } from "../problems/detectors/mod.ts";
import { kinds } from "../problems/kinds.ts";
import { ActorLabels } from "./actor_labels.ts";
import { type Family, gauge, type Reading } from "./registry.ts";

export function problemFamilies(detectors: Detectors): readonly Family[] {
  const found = Map.groupBy(detectors.list(), (it) => it.kind + it.severity);
  // Each series always exists, so that it falls to 0.
  const samples = Object.entries(kinds).flatMap(([kind, rules]) => {
    const canPage = rules.criticalAfterMs < Infinity;
    return (canPage ? ["warning", "critical"] : ["warning"]).map((
      level,
    ): Reading => [kind, level, found.get(kind + level)?.length ?? 0]);
  });
  const help = "Current problems, which GET /v1/problems explains.";
  return [
    {
      name: "rookery_operations_total",
      help:
        "Events and work of stored actors, and functions of serve, by outcome: ok or failed.",
      type: "counter",
      labels: ["type", "operation", "outcome"],
      samples: detectors.operations.counts,
    },
    gauge("rookery_problems", help, ["kind", "severity"], samples),
    postponedFamily(detectors),
  ];
}

function postponedFamily({ stalls }: Detectors): Family {
  const names = new ActorLabels();
  const samples = stalls.list().map((
    { actor, count },
  ): Reading => [...names.of(`actors/${actor.split("/")[0]}`), count]);
  const help =
    "Events that wait because of postpone, for each named actor or type that has any.";
  return gauge("rookery_postponed_events", help, ["actor"], samples);
}
