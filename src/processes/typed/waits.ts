/**
 * Waits for members and nodes.
 *
 * @module
 */
import type { AskOptions } from "../../api/actors.ts";
import type { NodeView } from "../../api/node.ts";

/**
 * Waits until `group` has at least `count` members, and resolves to the members. `count` is 1 by default. The wait has
 * no time limit unless you pass the option `timeoutMs`.
 *
 * @example
 * ```ts ignore
 * import process from "node:process";
 * import { startNode, waitForMembers } from "rookery";
 *
 * const node = await startNode({ distribution: { cookie: process.env.COOKIE! } });
 * const workers = node.group("workers");
 * await waitForMembers(workers, 3, { timeoutMs: 30_000 });
 * workers.broadcast({ type: "start" });
 * ```
 *
 * @throws {ActorError} With the code `timeout` if the time is up, or `stopped` if the node stops during the wait.
 */
export async function waitForMembers<Member>(
  group: { readonly members: readonly Member[] },
  count: number = 1,
  options: AskOptions = {},
): Promise<readonly Member[]> {
  const wait = waitOf(group, "waitForMembers", "the result of node.group()");
  return await wait(count, options) as readonly Member[];
}

/**
 * Resolves once the cluster has at least `count` nodes. The count includes `node` itself, but not nodes with the setting
 * `distribution.hidden`. Without `timeoutMs`, the wait has no time limit.
 *
 * @example
 * ```ts ignore
 * import process from "node:process";
 * import { startNode, waitForNodes } from "rookery";
 *
 * const node = await startNode({ distribution: { cookie: process.env.COOKIE! } });
 * await waitForNodes(node, 3, { timeoutMs: 30_000 });
 * ```
 *
 * @throws {ActorError} With the code `timeout` if the time is up, or `stopped` if the node stops during the wait.
 */
export async function waitForNodes(
  node: { nodes(): readonly NodeView[] },
  count: number,
  options: AskOptions = {},
): Promise<void> {
  await waitOf(node, "waitForNodes", "the result of startNode()")(
    count,
    options,
  );
}

function waitOf(
  owner: object,
  name: string,
  expected: string,
): (count: number, options: AskOptions) => Promise<unknown> {
  const wait: unknown = Reflect.get(Object(owner), name);
  if (typeof wait === "function") return wait.bind(owner);
  throw new TypeError(`The first argument of ${name} must be ${expected}`);
}
