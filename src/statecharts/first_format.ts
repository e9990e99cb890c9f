/**
 * Reads states in the first format, which identified children and their work by path.
 *
 * @module
 */
import {
  pathOf,
  type StoredMachine,
  type StoredSnapshot,
} from "./stored_machine.ts";

/** Gives each child of the actor `id` a number, and running work the effect id that it has had so far. Changes `stored`. */
export function upgraded(id: string, stored: StoredMachine): StoredMachine {
  const { running = {}, snapshot, timers } = stored;
  let { lastNumber } = stored;
  const mentioned = [
    ...timers.flatMap(({ from, to }) => [from, to]),
    ...Object.keys(running),
  ].filter((path) => typeof path === "string");
  const paths = new Map<unknown, string>();
  const visit = (
    { children = {}, status }: StoredSnapshot,
    parent: string,
    formerParent: string,
  ): void => {
    for (const [key, child] of Object.entries(children)) {
      // XState lists a child of `spawnChild` without an id under this key. Paths had the id that XState made up.
      const madeUp = key === "undefined"
        ? idsBelow(formerParent, mentioned).findLast((id) => !(id in children))
        : undefined;
      if (madeUp !== undefined) child.id = madeUp;
      const path = pathOf(parent, key);
      const former = pathOf(formerParent, madeUp ?? key);
      paths.set(former, path);
      child.number = ++lastNumber;
      // Also one that was spawned in its parent's last step, and never started.
      if (status !== "active") child.hasEnded = true;
      if (former in running) {
        child.effectId = `${id}${former}#${running[former]}`;
      }
      visit(child.snapshot, path, former);
    }
  };
  visit(snapshot, "", "");
  return {
    ...stored,
    lastNumber,
    timers: timers.map((timer) => ({
      ...timer,
      from: paths.get(timer.from) ?? timer.from,
      to: paths.get(timer.to) ?? timer.to,
    })),
  };
}

/** Returns the ids that XState made up for children of `parent`, the newest last. */
function idsBelow(parent: string, paths: readonly string[]): readonly string[] {
  const start = pathOf(parent, "x:");
  return paths.filter((path) => path.startsWith(start))
    .map((path) => parseInt(path.slice(start.length)))
    .filter(Number.isInteger).sort((a, b) => a - b).map((n) => `x:${n}`);
}
