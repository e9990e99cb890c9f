/**
 * Answers a node that connects and presents its name, if another connection with that node may exist.
 *
 * Only this node's own attempts count as competitors. Another incoming connection with the same name has proved nothing
 * yet; if it counted, anyone could claim a name to keep its owner out. Of two such connections, the first that proves
 * the cookie stays, until a later one proves it too.
 *
 * @module
 */

/** What an incoming connection claims. */
export interface Claim {
  /** The node's name, `name@host`. */
  readonly node: string;
  /** Tells incarnations of the node apart. */
  readonly creation: number;
  /** Whether it supports all required features. */
  readonly isCapable: boolean;
  /** Whether it is a Rookery node with another version of the protocol. */
  readonly hasOtherVersion: boolean;
}

/** What this node knows about that name. */
export interface Rivals {
  readonly us: { readonly node: string; readonly creation: number };
  /** Whether the settings allow the name. */
  readonly isAllowed: boolean;
  /** Whether the node seems to be connected. */
  readonly isConnected: boolean;
  /** Whether this node is dialling it. */
  readonly isDialled: boolean;
}

/** The answer to the incoming connection. */
export type Verdict =
  /** Continue. */
  | "ok"
  /** Continue. This node gives up its own attempt. */
  | "ok_simultaneous"
  /** This node's own attempt continues instead. */
  | "nok"
  /** An older connection exists. Is it gone? */
  | "alive"
  /** Another running node has the name. */
  | "duplicate_name"
  /** It is a Rookery node with another version of the protocol. */
  | "other_version"
  /** The settings forbid the name, a required feature is missing, or the name is this node's own. */
  | "not_allowed";

/**
 * Decides about a claim. If this node has reached itself under another name, the answer is `ok`: the dialling end then
 * recognises itself in the challenge.
 */
export function verdictOn(claim: Claim, rivals: Rivals): Verdict {
  const { node, creation, isCapable } = claim;
  const { us, isAllowed, isConnected, isDialled } = rivals;
  if (node === us.node) return creation === us.creation ? "ok" : "not_allowed";
  if (!isAllowed || !isCapable) return "not_allowed";
  if (claim.hasOtherVersion) return "other_version";
  if (isConnected) return "alive";
  if (!isDialled) return "ok";
  // Both nodes dial each other. The attempt of the greater name wins, which both can compute.
  return us.node > node ? "nok" : "ok_simultaneous";
}
