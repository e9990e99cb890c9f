/**
 * The metrics of keyed actors without a store. Labels have types, never keys.
 *
 * @module
 */
import { gauge } from "./node_samples.ts";
import { Counter, type Family } from "./registry.ts";

export class KeyedCounters {
  /** The number of keys on this node, for each hosted type. */
  readonly keys: Map<string, () => number> = new Map();
  /** Requests of this node, by outcome. */
  readonly asks: Record<string, number> & { ok: number } = { ok: 0 };
  readonly moves: Counter = new Counter({
    name: "rookery_keyed_moves_total",
    help: "Keyed actors in memory that moved to this node or away from it.",
    labels: ["type", "direction"],
  });
  readonly lost: Counter = new Counter({
    name: "rookery_keyed_states_lost_total",
    help:
      "States of keyed actors in memory that were lost. A lost node counts as one.",
    labels: ["type", "reason"],
  });

  families(): readonly Family[] {
    return [
      gauge(
        "rookery_keyed_actors",
        "Keyed actors in the memory of this node.",
        ["type"],
        Array.from(
          this.keys,
          ([type, count]) => ({ labels: [type], value: count() }),
        ),
      ),
      this.moves,
      this.lost,
      {
        name: "rookery_keyed_asks_total",
        help: "Requests to keyed actors in memory.",
        type: "counter",
        labels: ["outcome"],
        samples: Object.entries(this.asks).map(([outcome, value]) => ({
          labels: [outcome],
          value,
        })),
      },
    ];
  }
}
