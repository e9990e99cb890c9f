/**
 * Explains a call that has found no actor because it lacks a key, or has one too many.
 *
 * @module
 */
import { hostsEntry } from "../keyed/entries.ts";
import type { Directory } from "./directory.ts";
import { withoutSpawn } from "./spawn_name.ts";

/** Takes a name such as `lamp`, or an id such as `room/42`. Undefined unless the cluster knows the name in the other form. */
export function keyAdvice(
  directory: Pick<Directory, "hosts" | "owner">,
  id: string,
): string | undefined {
  const [name = "", key] = withoutSpawn(id).split("/", 2);
  const isType = [name, hostsEntry(name)].some((entry) =>
    directory.hosts(entry).length > 0
  );
  const call = `node.actor(${JSON.stringify(name)}`;
  if (key === undefined) {
    return isType
      ? `${name} has an actor for each key, but the key is missing or undefined. Use ${call}, key)`
      : undefined;
  }
  return !isType && directory.owner(name)
    ? `${name} is a spawned actor, which has no key. Use ${call})`
    : undefined;
}
