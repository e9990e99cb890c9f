/**
 * Waits for members and nodes.
 *
 * @module
 */
import { ActorError } from "../../api/actor_error.ts";
import type { AskOptions } from "../../api/actors.ts";
import type { NodeView } from "../../api/node.ts";
import type { Messaging } from "../../protocol/messaging/messaging.ts";

export interface Counted {
  /** What is counted, for errors: `members in the group jobs`. */
  readonly subject: string;
  /** What to check after a timeout, if anything. */
  advice?(): string | undefined;
  /** How many there are now; undefined once the node has stopped. */
  count(): number | undefined;
  /** Calls `onChange` after each change of the count. Returns a function that stops this. */
  watch(onChange: () => void): () => void;
}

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

/** Resolves once there are at least `wanted`. Without `timeoutMs`, it waits until the node stops. */
export function waitForCount(
  wanted: number,
  { subject, count, watch, advice }: Counted,
  { timeoutMs = Infinity, signal }: AskOptions,
  messaging: Pick<Messaging, "after">,
): Promise<void> {
  return new Promise((resolve, reject) => {
    if (!Number.isSafeInteger(wanted) || wanted < 0) {
      throw new RangeError(`Cannot wait for ${wanted} ${subject}`);
    }
    if (!(timeoutMs >= 0)) throw new RangeError(`Cannot wait ${timeoutMs} ms`);
    signal?.throwIfAborted();
    const ends: (() => void)[] = [];
    const end = (settle: () => void): true => {
      for (const each of ends) each();
      settle();
      return true;
    };
    const fail = (message: string, code: "stopped" | "timeout"): true =>
      end(() => reject(new ActorError(message, code)));
    const isSettled = (): boolean => {
      const now = count();
      if (now === undefined) return fail("This node was stopped", "stopped");
      return now >= wanted && end(resolve);
    };
    if (isSettled()) return;
    const abort = (): true => end(() => reject(signal!.reason));
    signal?.addEventListener("abort", abort);
    ends.push(watch(isSettled));
    ends.push(() => signal?.removeEventListener("abort", abort));
    if (timeoutMs === Infinity) return;
    ends.push(messaging.after(timeoutMs, () => {
      if (isSettled()) return;
      const message =
        `Waited ${timeoutMs} ms for ${wanted} ${subject}, and found ${count()}`;
      const action = advice?.();
      fail(action ? `${message}. ${action}` : message, "timeout");
    }));
  });
}
