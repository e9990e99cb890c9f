/**
 * A node's actors as rows of a tree, each indented below its parent.
 *
 * @module
 */
import type * as v from "valibot";
import { actors as actorsAnswer } from "../../http/bodies/schemas.ts";
import { reasonOf } from "../../protocol/general/reason.ts";
import { answerOf } from "../client/command.ts";
import type { RestClient } from "../client/rest.ts";
import type { Cell } from "../table.ts";

/** A node's actors, parents before their children; `truncated` if there are more than {@linkcode actorsMax}. */
export type Actors = v.InferOutput<typeof actorsAnswer>;

export type Actor = Actors["actors"][number];

/** The most that a node returns at once. */
const actorsMax = 10_000;

export const truncatedText = `Showing only the first ${actorsMax} actors`;

/** An actor, or the members of a pool folded into one row. */
export interface ActorRow {
  /** The actor, or the pool. */
  readonly actor: Actor;
  readonly isFold: boolean;
  /** One for each of {@linkcode actorColumns}. */
  readonly cells: readonly Cell[];
}

export const actorColumns: readonly string[] = [
  "actor",
  "state",
  "restarts",
  "last crash",
];

/**
 * Fetches a node's actors, or only those below the path `under`.
 *
 * @throws {ClientError} If the node refuses the request or is unreachable.
 */
export async function fetchActors(
  client: RestClient,
  under: string | undefined,
): Promise<Actors> {
  const part = under === undefined ? "" : `&under=${encodeURIComponent(under)}`;
  const path = `/v1/actors?limit=${actorsMax}${part}`;
  return answerOf(actorsAnswer, await client.get(path));
}

/** Returns rows in the order of a tree. With `folds`, a pool's members are one row, which counts them by state. */
export function treeRows(
  actors: readonly Actor[],
  { folds = false }: { readonly folds?: boolean } = {},
): readonly ActorRow[] {
  const paths = new Set(actors.map(({ path }) => path));
  const children = Map.groupBy(actors, ({ path }) => parentOf(path, paths));
  const rows: ActorRow[] = [];
  // Not recursive: another server may send a tree of any depth.
  const stack = (children.get(undefined) ?? [])
    .map((actor) => ({ actor, parent: "", depth: 0 })).reverse();
  while (stack.length > 0) {
    const { actor, parent, depth } = stack.pop()!;
    const { path } = actor;
    const name = parent === "" ? path : path.slice(parent.length + 1);
    rows.push(rowOf(actor, name, depth));
    const below = children.get(path) ?? [];
    if (folds && actor.kind === "pool" && below.length > 0) {
      rows.push(foldOf(actor, below, depth + 1));
      continue;
    }
    const next = below.map((actor) => ({
      actor,
      parent: path,
      depth: depth + 1,
    }));
    stack.push(...next.reverse());
  }
  return rows;
}

function rowOf(actor: Actor, name: string, depth: number): ActorRow {
  const { state, restarts, last_crash } = actor;
  const crash = last_crash && reasonOf(last_crash.reason);
  const cells = [indented(name, depth), state, restarts, crash];
  return { actor, isFold: false, cells };
}

/** `3 members`, `alive.reachable 2, alive.quarantine 1`. */
function foldOf(
  actor: Actor,
  members: readonly Actor[],
  depth: number,
): ActorRow {
  const counts = Map.groupBy(members, ({ state }) => state);
  const states = [...counts]
    .toSorted(([, a], [, b]) => b.length - a.length)
    .map(([state, { length }]) => `${state} ${length}`).join(", ");
  const restarts = members.reduce((sum, { restarts }) => sum + restarts, 0);
  const what = members.length === 1 ? "1 member" : `${members.length} members`;
  const cells = [indented(what, depth), states, restarts, undefined];
  return { actor, isFold: true, cells };
}

function indented(text: string, depth: number): string {
  return "  ".repeat(depth) + text;
}

/** The nearest ancestor in `paths`. */
function parentOf(
  path: string,
  paths: ReadonlySet<string>,
): string | undefined {
  for (let at = path.length; (at = path.lastIndexOf("/", at - 1)) > 0;) {
    const parent = path.slice(0, at);
    if (paths.has(parent)) return parent;
  }
  return undefined;
}
