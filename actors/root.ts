/**
 * The root of a node's supervision tree, and all its branches.
 *
 * The root starts without children, because most branches need the node's name, which `identity` has to find out first.
 * Each part of the node adds its own branch with {@linkcode addBranch}, and `src/node/order.ts` says when.
 *
 * @module
 */
import type { AnyRef, ChildSpec, Logic } from "../src/otp/mod.ts";
import { childOf, supervisor } from "../src/otp/mod.ts";

/** A branch that crashes restarts alone. If that happens too often, the root gives up, and the node's `closed` rejects. */
export const rootStrategy = "one_for_one";

/**
 * The children of the root, in the order in which they usually start. They stop in the opposite order. If new settings add
 * `http` or move it to another port, it comes after the branches that exist by then.
 */
// deno-fmt-ignore
export const branches = {
  overlays:     { exists: "always",                      job: "passes events between the members of each overlay" },
  identity:     { exists: "always",                      job: "finds out this node's name" },
  distribution: { exists: "once the name is known",      job: "routes messages, and with a cookie connects to other nodes" },
  actors:       { exists: "once the name is known",      job: "supervises the actors that you spawn" },
  topologies:   { exists: "once the name is known",      job: "discovers peers, and announces this node" },
  http:         { exists: "with the setting `http`",     job: "serves REST and the inspector" },
  durable:      { exists: "with the setting `durable`",  job: "holds the lease, and runs the duties of durable actors" },
  keyed:        { exists: "once a keyed type is hosted", job: "has a host for each type of keyed actors" },
} as const;

export type Branch = keyof typeof branches;

/** A child that the table allows below the root. */
export type BranchSpec = ChildSpec & { readonly id: Branch };

export function rootLogic(): Logic {
  return supervisor({ id: "node", strategy: rootStrategy });
}

/** Starts a branch. Unlike `startChild`, this also works during a step of the root: the branch then starts after it. */
export function addBranch(root: AnyRef, spec: BranchSpec): void {
  root.send({ type: "child.start", spec });
}

/** Returns the actor at the top of a branch, or undefined if the node doesn't have that branch now. */
export function branchOf(root: AnyRef, id: Branch): AnyRef | undefined {
  return childOf(root, id);
}
