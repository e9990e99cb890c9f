/**
 * Finds the busiest and the largest actors of a type in the store, by reading their sizes and step counts twice.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";
import type { Clock } from "../../ports/world.ts";
import { SAMPLE_MS, type TopKeys, topOf } from "../../protocol/top_keys.ts";
import {
  type ActorSample,
  hasSurveys,
  type Surveys,
} from "../store/abilities.ts";

/** Longest scan, in ms. Two must fit into a call between inspectors. */
const SCAN_MS_MAX = 4_000;

interface Scan {
  readonly byId: ReadonlyMap<string, ActorSample & { readonly atMs: number }>;
  /** Set if the time ran out there. */
  readonly last: string | undefined;
}

export async function storedTop(
  store: DurableStore,
  type: string,
  clock: Clock,
): Promise<TopKeys> {
  if (!hasSurveys(store)) {
    return topOf([], ["A custom store can't be measured"]);
  }
  const [first] = await Promise.all([
    scan(store, type, clock),
    new Promise<void>((resolve) => clock.setTimeout(resolve, SAMPLE_MS)),
  ]);
  const { byId, last } = await scan(store, type, clock);
  const keys = Array.from(byId.values(), ({ id, size, steps, atMs }) => {
    const before = first.byId.get(id);
    const perMs = before ? (steps - before.steps) / (atMs - before.atMs) : 0;
    return { id, size, rate: 1_000 * perMs };
  });
  const end = last ?? first.last;
  return topOf(keys, end ? [`The store was only searched up to ${end}`] : []);
}

async function scan(store: Surveys, type: string, clock: Clock): Promise<Scan> {
  const byId = new Map<string, ActorSample & { atMs: number }>();
  const untilMs = clock.nowMs() + SCAN_MS_MAX;
  let last: string | undefined = `${type}/`;
  while (last !== undefined && clock.nowMs() < untilMs) {
    const atMs = clock.nowMs(), page = await store.sampleActors(type, last);
    for (const actor of page.actors) byId.set(actor.id, { ...actor, atMs });
    last = page.last;
  }
  return { byId, last };
}
