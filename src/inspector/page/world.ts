/**
 * The actors of a system at one moment, computed from frames. Each frame creates a new moment.
 *
 * @module
 */
import type { ActorRow, Frame, NodeFacts } from "../watch/frame.ts";

export interface Moment {
  /** By id, in the order of the tree. */
  readonly actors: ReadonlyMap<string, ActorRow>;
  /** Ids of the children of each actor. Those of `undefined` have no parent. */
  readonly children: ReadonlyMap<string | undefined, readonly string[]>;
  /** Missing for programs that are not nodes. */
  readonly facts?: NodeFacts;
  /** In ms since the Unix epoch, on the server's clock; 0 before the first frame. */
  readonly atMs: number;
}

export const emptyMoment: Moment = {
  actors: new Map(),
  children: new Map(),
  atMs: 0,
};

export function apply(moment: Moment, frame: Frame): Moment {
  return applyAll(moment, [frame]);
}

/** Applies frames in their order. Copies the actors only once if none is added or removed. */
export function applyAll(moment: Moment, frames: Iterable<Frame>): Moment {
  let copied: Map<string, ActorRow> | undefined;
  for (const { all, rows = [], gone = [], facts, atMs } of frames) {
    let { actors, children } = moment;
    if (all || gone.length > 0 || rows.some(({ id }) => !actors.has(id))) {
      copied = undefined;
      const before = all ? emptyMoment.actors : actors;
      actors = inOrder(before, all ?? rows, new Set(gone));
      children = familiesOf(actors);
    } else if (rows.length > 0) {
      copied ??= new Map(actors);
      for (const row of rows) copied.set(row.id, row);
      actors = copied;
    }
    const known = facts ?? moment.facts;
    moment = { atMs, ...known && { facts: known }, actors, children };
  }
  return moment;
}

/** Ids of an actor and its ancestors, the root first. */
export function lineageOf({ actors }: Moment, id: string): string[] {
  const ids: string[] = [];
  // Wrong data must not cause an endless loop.
  for (let row = actors.get(id); row && !ids.includes(row.id);) {
    ids.push(row.id);
    row = row.parent === undefined ? undefined : actors.get(row.parent);
  }
  return ids.reverse();
}

/** The path of an actor, such as `topologies/gossip/socket`. That of a root is its name. */
export function pathIn(moment: Moment, id: string): string {
  const names = lineageOf(moment, id).map((id) => moment.actors.get(id)!.name);
  return (names.length > 1 ? names.slice(1) : names).join("/");
}

/** Id of the actor at a path. */
export function idAt(
  { actors, children }: Moment,
  path: string,
): string | undefined {
  const roots = children.get(undefined) ?? [];
  const root = roots.find((id) => actors.get(id)?.name === path);
  if (root !== undefined) return root;
  // A name may contain slashes, so the path can't be split at them.
  const among = (ids: readonly string[], rest: string): string | undefined => {
    for (const id of ids) {
      const { name } = actors.get(id)!;
      if (name === rest) return id;
      if (!rest.startsWith(`${name}/`)) continue;
      const found = among(children.get(id) ?? [], rest.slice(name.length + 1));
      if (found) return found;
    }
    return undefined;
  };
  return among(roots.flatMap((id) => children.get(id) ?? []), path);
}

/** A restarted actor takes the place of its predecessor. New ones come last. */
function inOrder(
  before: Moment["actors"],
  told: readonly ActorRow[],
  gone: ReadonlySet<string>,
): Map<string, ActorRow> {
  const waiting = new Map(told.map((row) => [row.id, row]));
  const successors = new Map(
    told.filter(({ id }) => !before.has(id)).map((row) => [placeOf(row), row]),
  );
  const actors = new Map<string, ActorRow>();
  for (const row of before.values()) {
    const next = gone.has(row.id)
      ? successors.get(placeOf(row))
      : waiting.get(row.id) ?? row;
    if (!next) continue;
    actors.set(next.id, next);
    waiting.delete(next.id);
  }
  for (const row of waiting.values()) actors.set(row.id, row);
  return actors;
}

function familiesOf(actors: Moment["actors"]): Moment["children"] {
  const families = new Map<string | undefined, string[]>();
  for (const row of actors.values()) {
    const parent = parentIn(actors, row);
    const family = families.get(parent);
    if (family) family.push(row.id);
    else families.set(parent, [row.id]);
  }
  return families;
}

function parentIn(
  actors: Moment["actors"],
  { parent }: ActorRow,
): string | undefined {
  return parent !== undefined && actors.has(parent) ? parent : undefined;
}

function placeOf({ parent, name }: ActorRow): string {
  return `${parent ?? ""}\n${name}`;
}

/** The row of a machine that no frame has. */
export function absentRow(
  id: string,
  chart: string | undefined,
  state: Pick<ActorRow, "status"> & Partial<ActorRow>,
): ActorRow {
  const row = { id, name: id, events: 0, restarts: 0 };
  return {
    ...row,
    kind: "machine",
    ...chart !== undefined && { chart },
    ...state,
  };
}
