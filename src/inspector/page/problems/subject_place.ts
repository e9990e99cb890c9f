/**
 * Finds the view that shows the subject of a problem.
 *
 * @module
 */
import type { Place } from "../shell/fragment_text.ts";
import type { ProblemLink, ProblemRow } from "../../watch/problems.ts";

const treePath = /^(actors|overlays|topologies|distribution|durable|keyed)\//;

/**
 * `types` are those of the actors by key, and `spawned` has the places of other actors by their names. A subject without a
 * view of its own leads to the cluster.
 */
export function placeOf(
  { link, subject }: Pick<ProblemRow, "link" | "subject">,
  types: readonly string[],
  spawned: ReadonlyMap<string, Place>,
): Place {
  const { tab, path, actor: name = "" } = link ?? legacyLink(subject);
  if (tab) return { view: "cluster", subject: tab };
  if (path) return { path };
  const id = name.replace(/^(actors|keyed)\//, "");
  if (types.includes(id.split("/")[0]!)) return { durable: id };
  if (treePath.test(name)) return { path: name };
  return spawned.get(name) ?? { view: "cluster" };
}

/** The parts of a node, by the beginnings of their subjects in 0.7. */
const legacyParts: readonly (readonly [RegExp, string])[] = [
  [/^(store|database|durable actors)$/, "durable/store"],
  [/^lease$/, "durable/lease"],
  [/^(distribution|refused a connection)$/, "distribution/listener"],
  [/^EPMD$/, "distribution/epmd"],
  [/^address$/, "distribution/address"],
  [/^discovery in /, "distribution/discovery"],
  [/^global name /, "distribution/global"],
  [/^(HTTP server|http$)/, "http"],
];

/** A node of 0.7 sends only the subject. */
function legacyLink(subject: string): ProblemLink {
  const tab = /^(overlay|topology) [^,]+/.exec(subject)?.[0];
  if (tab) return { tab };
  const path = legacyParts.find(([pattern]) => pattern.test(subject))?.[1];
  if (path) return { path };
  const actor = subject
    .replace(/^queue ([^/]+).*/, "$1")
    .replace(/^([a-z ]+? (of|to)|[^\s/]+ for) /, "")
    .replace(/ on \S+@\S+$/, "");
  return { actor };
}
