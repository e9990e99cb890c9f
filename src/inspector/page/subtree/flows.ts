/**
 * Adds up the counts of messages in frames, for each pair of cards.
 *
 * @module
 */
import type { TimedFrame } from "../timeline/segment.ts";
import { isWithin, pathsAbove } from "./marks.ts";
import type { Card } from "./places.ts";

/** How long an arrow stays after an event, in ms. */
export const flowMs = 10_000;

/** The events that one card has sent to another. */
export interface Flow {
  readonly from: Card;
  readonly to: Card;
  /** Whether one is above the other. The tree's own line then joins them, and no arrow. */
  readonly isLineage: boolean;
  /** The number of events by type. */
  readonly types: Map<string, number>;
  /** Of the latest event, in ms since the Unix epoch. */
  atMs: number;
}

/** The flows in these frames, and when each card last received any event. An actor without a card counts as its nearest ancestor with one. */
export function flowsOf(
  cards: readonly Card[],
  frames: readonly TimedFrame[],
  pathOf: (id: string) => string,
): { flows: Flow[]; receivedAtMs: Map<Card, number> } {
  const byPath = new Map(cards.map((card) => [card.key, card]));
  const byId = new Map<string, Card | undefined>();
  const cardOf = (id: string): Card | undefined => {
    if (!byId.has(id)) {
      const path = pathOf(id);
      const key = [path, ...pathsAbove(path)].find((one) => byPath.has(one));
      byId.set(id, byPath.get(key ?? ""));
    }
    return byId.get(id);
  };
  const isAbove = (a: Card, b: Card) => a.level === 1 || isWithin(b.key, a.key);
  const flows = new Map<string, Flow>(), receivedAtMs = new Map<Card, number>();
  for (const { atMs, frame } of frames) {
    for (const sent of frame.messages?.counts ?? []) {
      const from = sent.from && cardOf(sent.from), to = cardOf(sent.to);
      if (to) receivedAtMs.set(to, atMs);
      if (!from || !to || from === to || sent.type === "xstate.init") continue;
      const key = `${from.key}\n${to.key}`;
      const flow = flows.get(key) ?? {
        from,
        to,
        isLineage: isAbove(from, to) || isAbove(to, from),
        types: new Map(),
        atMs,
      };
      flow.types.set(sent.type, (flow.types.get(sent.type) ?? 0) + sent.count);
      flow.atMs = atMs;
      flows.set(key, flow);
    }
  }
  return { flows: [...flows.values()], receivedAtMs };
}

/** The types of a flow, the most frequent first. */
export function typesOf({ types }: Flow): (readonly [string, number])[] {
  return [...types].sort((a, b) => b[1] - a[1]);
}
