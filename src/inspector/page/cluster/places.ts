/**
 * Finds the actors that stand for members, peers and connections.
 *
 * @module
 */
import type { NodeFacts } from "../../watch/frame.ts";

/** Nodes by the path of their connection's actor, if that doesn't end with their name. */
export function callersIn(
  facts: NodeFacts | undefined,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const { node, path } of facts?.connections ?? []) {
    if (path && !path.endsWith(`/${node}`)) found.set(path, node);
  }
  return found;
}

/** Whether a tab of the cluster, such as `overlay town`, lists the actor at this path. */
export function isInSubject(
  subject: string | undefined,
  path: string | undefined,
): boolean {
  const [, kind, name] = /^(\w+) ?(.*)$/s.exec(subject ?? "") ?? [];
  const pool = kind === "overlay"
    ? `overlays/${name}/members/pool/`
    : kind === "topology"
    ? `topologies/${name}/peers/pool/`
    : kind === "connections"
    ? "distribution/connections/pool/"
    : undefined;
  return pool !== undefined && path !== undefined && path.startsWith(pool);
}
