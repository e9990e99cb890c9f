/**
 * Tells the actors of the user from those of Rookery.
 *
 * @module
 */
import type { ActorRow } from "../watch/frame.ts";
import { type Moment, pathIn } from "./world.ts";

/** Id of the supervisor that has all actors of the user; undefined if this isn't a node, but a program of the user. */
export function ownSupervisor(
  { actors, children }: Moment,
): string | undefined {
  for (const root of children.get(undefined) ?? []) {
    const parts = new Map(
      (children.get(root) ?? []).map((id) => [actors.get(id)!.name, id]),
    );
    if (parts.has("topologies") && parts.has("distribution")) {
      return parts.get("actors");
    }
  }
  return undefined;
}

/** Ids of the user's actors, parents first. */
export function* ownActors(moment: Moment): Generator<string, void> {
  const below = function* (parent: string | undefined): Generator<string> {
    for (const id of moment.children.get(parent) ?? []) {
      yield id;
      yield* below(id);
    }
  };
  yield* below(ownSupervisor(moment));
}

/**
 * Id of the actor to show first: the one that crashed last, else the busiest. One with states is better, because its chart
 * shows more. Supervisors and pools come last, because they only start others. A node without actors of the user shows
 * its beacon, which is at work all the time, or else its root.
 */
export function firstActor(moment: Moment): string | undefined {
  let best: ActorRow | undefined;
  for (const id of ownActors(moment)) {
    const row = moment.actors.get(id)!;
    if (!best || isBetter(row, best)) best = row;
  }
  return best?.id ?? beaconIn(moment) ?? moment.children.get(undefined)?.[0];
}

function beaconIn(moment: Moment): string | undefined {
  const beacons = [...moment.actors.values()].filter(({ id, name }) =>
    name === "beacon" && pathIn(moment, id).startsWith("topologies/")
  );
  return (beacons.find(({ value }) => value === "announcing") ?? beacons[0])
    ?.id;
}

function isBetter(row: ActorRow, than: ActorRow): boolean {
  const [crash, other] = [row, than].map(({ crash }) => crash?.atMs ?? 0);
  if (crash !== other) return crash! > other!;
  const [starts, otherStarts] = [row, than].map(({ kind }) =>
    kind === "supervisor" || kind === "pool"
  );
  if (starts !== otherStarts) return otherStarts!;
  const [states, others] = [row, than].map(hasStates);
  if (states !== others) return states!;
  return row.events > than.events;
}

function hasStates({ value = {} }: ActorRow): boolean {
  return typeof value === "string" || Object.keys(value).length > 0;
}
