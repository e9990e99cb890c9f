/**
 * Paths of actors in the first release, which called a pool `crowd`, and the socket of a connection `line`.
 *
 * @module
 */

/** The actors of a node that have a pool. Users' actors, topologies and overlays may have any name. */
const owner =
  "(topologies/[^/]+/peers|overlays/[^/]+/members|distribution/connections)";
const crowd = new RegExp(`^${owner}/crowd(?=/|$)`);
const pool = new RegExp(`^${owner}/pool(?=/|$)`);

export function currentPath(path: string): string {
  return path.replace(crowd, "$1/pool")
    .replace(/^(distribution\/connections\/pool\/[^/]+)\/line$/, "$1/socket");
}

export function earlierPath(path: string): string {
  return path
    .replace(/^(distribution\/connections\/pool\/[^/]+)\/socket$/, "$1/line")
    .replace(pool, "$1/crowd");
}
