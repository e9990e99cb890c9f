/**
 * Finds states in the text of a state value.
 *
 * That text names the parents of parallel regions only once: in `open.a.x, b.y`, the region `b` may be in `open`, or beside it.
 * The machine tells which. Without it, both readings match.
 *
 * @module
 */
import type { MachineNode } from "../machine/machine_nodes.ts";

type Path = readonly string[];

/** Whether a state, such as `open.b`, is active in a state value. */
export function hasState(
  value: string,
  state: string,
  root: MachineNode | undefined,
): boolean {
  const [first, ...regions] = value.split(", ").map((text) => text.split("."));
  const wanted = state.split("."), seen: Path[] = [first!];
  for (const region of regions) {
    const parent = parentsOf(seen.at(-1)!).find((parent) => {
      const path = [...parent, region[0]!];
      return nodeAt(root, parent)?.type === "parallel" && nodeAt(root, path) &&
        !seen.some((other) => startsWith(other, path));
    });
    // Of the possible parents, only those on the way to the state matter.
    const parents = parent
      ? [parent]
      : parentsOf(wanted).filter((path) =>
        seen.some((other) =>
          other.length > path.length && startsWith(other, path)
        )
      );
    seen.push(...parents.map((path) => [...path, ...region]));
  }
  return `${value}.`.startsWith(`${state}.`) ||
    seen.some((path) => startsWith(path, wanted));
}

export function nodeAt(
  root: MachineNode | undefined,
  path: Path,
): MachineNode | undefined {
  return path.reduce(
    (node, key) =>
      node && Object.hasOwn(node.states, key) ? node.states[key] : undefined,
    root,
  );
}

/** The closest first. */
function parentsOf(path: Path): readonly Path[] {
  return path.map((_, length) => path.slice(0, length)).reverse();
}

function startsWith(path: Path, start: Path): boolean {
  return start.every((key, at) => path[at] === key);
}
