/**
 * Decides whether the lookups of a node have shown it its cluster.
 *
 * They have if each place has answered, each listed node was tried, and the answers are empty, list this node, or list a
 * node that it has reached. An answer with only unreachable nodes is probably stale, as a cached one of DNS may be during
 * a rollout. Once a listed node is reached, a place that fails no longer matters, because that node leads to the others.
 *
 * @module
 */

/** What is known of one place where nodes are listed. */
export interface Place {
  /** What reports call it. */
  readonly source: string;
  /** The other nodes of its latest answer; undefined before the first one. */
  readonly nodes: readonly string[] | undefined;
  /** Whether that answer also had this node. */
  readonly listsSelf: boolean;
  /** The reason and the message of the latest lookup, if it has failed; otherwise empty. */
  readonly reason: string;
  readonly message: string;
}

/** What has become of the attempts to connect to a node. `self`: the name is another one of this node. */
export type Attempt = "reached" | "self" | "failed" | "open";

/** Why a node may not have found its cluster yet. */
export interface Doubt {
  /** Has no names or addresses, so that anyone may read it. */
  readonly cause: string;
  readonly details?: string;
  /** Set if a lookup has never answered. Waiting doesn't make such a node the first of its cluster. */
  readonly lacksAnswer?: true;
}

export function textOf({ cause, details }: Doubt): string {
  return details === undefined ? cause : `${cause} (${details})`;
}

/** Returns undefined if the lookups have shown the cluster. */
export function doubtAbout(
  places: readonly Place[],
  attemptAt: (node: string) => Attempt,
): Doubt | undefined {
  const answers = places.map(answerOf);
  const listed = [...new Set(answers.flatMap((nodes) => nodes ?? []))];
  const { reached, self, failed, open } = Object.groupBy(listed, attemptAt);
  const silent = places[answers.indexOf(undefined)];
  if (silent && !reached) {
    return silent.reason === ""
      ? {
        cause: "a lookup of the cluster has no answer yet",
        details: silent.source,
        lacksAnswer: true,
      }
      : {
        cause: "a lookup of the cluster has failed",
        details: silent.message,
        lacksAnswer: true,
      };
  }
  if (open) {
    const cause = "the node is still connecting to the listed nodes";
    return { cause, details: some(open) };
  }
  const isListed = self || places.some(({ listsSelf }) => listsSelf);
  if (!failed || reached || isListed) return undefined;
  return {
    cause:
      "the lookup of the cluster lists only nodes that can't be reached, and not this one",
    details: some(failed),
  };
}

/** A name that doesn't exist counts as empty: DNS has none for a service without pods. */
function answerOf({ nodes, reason }: Place): readonly string[] | undefined {
  return reason === "name_not_found" ? [] : nodes;
}

function some(nodes: readonly string[]): string {
  const more = nodes.length > 3 ? ` and ${nodes.length - 3} more` : "";
  return nodes.slice(0, 3).join(", ") + more;
}
