/**
 * What happened in the cluster, as sentences for people.
 *
 * @module
 */
import type { NodeEvent } from "../../src/api/events.ts";
import type { NewsItem, Place } from "./view.ts";

/** The page shows only a few. */
const keptMax = 12;

/** The same sentence again within this time says nothing new, in ms. */
const repeatMs = 1_000;

export class News {
  readonly #atMs: () => number;
  #latest: readonly NewsItem[] = [];
  #count = 0;

  constructor(atMs: () => number) {
    this.#atMs = atMs;
  }

  /** The oldest first. */
  get latest(): readonly NewsItem[] {
    return this.#latest;
  }

  add(text: string, tone: NewsItem["tone"] = "plain"): void {
    const atMs = this.#atMs();
    const isRepeated = this.#latest.some((item) =>
      item.text === text && atMs - item.atMs < repeatMs
    );
    if (isRepeated) return;
    const item = { number: ++this.#count, atMs, text, tone };
    this.#latest = [...this.#latest, item].slice(-keptMax);
  }

  /** Adds what a node reports, if it matters here. */
  addEvent(event: NodeEvent, place: Place): void {
    switch (event.type) {
      case "node_down":
        return this.add(
          `${place} lost contact with ${placeOf(event.node)}`,
          "bad",
        );
      case "node_up":
        return this.add(
          `${[place, placeOf(event.node)].sort().join(" and ")} are connected`,
          "good",
        );
      case "actor_crashed": {
        const [reason] = event.reason.split(/\n|: /).slice(-1);
        return this.add(`${nameOf(event.actor)} crashed: ${reason}`, "bad");
      }
      case "actor_restarted":
        return this.add(
          `The supervisor restarted ${nameOf(event.actor)}`,
          "good",
        );
      case "actor_suspended":
        return this.add(
          `${nameOf(event.actor)} crashed too often, and waits ${
            Math.round(event.restartInMs / 1_000)
          } s`,
          "bad",
        );
    }
  }
}

/** The first part of a node's name. */
export function placeOf(node: string): Place {
  return node.split("@")[0] as Place;
}

function nameOf(path: string): string {
  return path.split("/").at(-1)!;
}
