/**
 * An event for the members of a group on one node, as one message: `[0, n, [id, serial, creation, group, count], event]`.
 *
 * The pid is that of the youngest member that the sender knows there. Pids grow, and a node reports its members in order.
 * So the members up to that pid are those that the sender meant, however many they are.
 *
 * @module
 */
import type { Pid } from "../../wire/etf/identifiers.ts";

/** The address of these members of one node, as JSON. */
export function broadcastAddress(
  group: string,
  members: readonly Pid[],
): string {
  const { id, serial, creation } = members.reduce((youngest, pid) =>
    isUpTo(pid, youngest) ? youngest : pid
  );
  return JSON.stringify([id, serial, creation, group, members.length]);
}

/** Whether a process of the same node is that one, or began before it in the same run of the node. */
export function isUpTo(pid: Pid, last: Pid): boolean {
  return pid.creation === last.creation &&
    (pid.serial - last.serial || pid.id - last.id) <= 0;
}
