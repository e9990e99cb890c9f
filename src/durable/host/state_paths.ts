/**
 * Finds states in the text of a state value.
 *
 * That text names the parents of parallel regions only once: in `open.a.x, b.y`, the region `b` may be in `open`, or beside it.
 * The machine tells which. Without it, both readings match.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import { isStepsMachine } from "../../statecharts/steps_machine.ts";
import { type MachineNode, nodesOf } from "../../xstate/machine_nodes.ts";

type Path = readonly string[];

/** Whether a state, such as `open.b`, is active in a state value. */
export function hasState(
  value: string,
  state: string,
  root: MachineNode | undefined,
): boolean {
  const wanted = pathOf(state, root);
  return activeIn(value, wanted, root).some((path) => startsWith(path, wanted));
}

/** Whether a state value names a state that a machine lacks, or ends in one that has inner states there. */
export function isForeign(value: string, machine: AnyStateMachine): boolean {
  // All of these have the same states, and one more for a function that has failed.
  if (isStepsMachine(machine)) return false;
  const [root] = nodesOf(machine);
  const paths = value === "" ? [[]] : activeIn(value, [], root);
  return paths.length < pathsIn(value, namesIn(root)).length ||
    paths.map((path) => nodeAt(root, path))
      .some((node) => !node || Object.keys(node.states).length > 0);
}

/** Whether two state values of a machine differ at most in the order of their regions. */
export function isSameState(
  one: string,
  other: string,
  machine: AnyStateMachine,
): boolean {
  const [root] = nodesOf(machine);
  const sorted = (value: string): string =>
    JSON.stringify(activeIn(value, [], root).toSorted());
  return sorted(one) === sorted(other);
}

/** The path of each region of a state value. If the machine lacks a region, only its possible paths towards `wanted`. */
function activeIn(
  value: string,
  wanted: Path,
  root: MachineNode | undefined,
): readonly Path[] {
  const [first, ...regions] = pathsIn(value, [...wanted, ...namesIn(root)]);
  const seen: Path[] = [first!];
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
  return seen;
}

/** Whether a machine has a state, such as `open.b`. */
export function isStateOf(root: MachineNode, state: string): boolean {
  return nodeAt(root, pathOf(state, root)) !== undefined;
}

/** In the path of one state, a comma can only be part of a name. */
function pathOf(state: string, root: MachineNode | undefined): Path {
  return pathsIn(state, [...state.split("."), ...namesIn(root)]).flat();
}

/** Splits a text into the paths of its regions. `names` stay whole, even if they contain the separators. */
function pathsIn(text: string, names: readonly string[]): readonly Path[] {
  const whole = names.filter((name) => /\.|, /.test(name))
    .sort((a, b) => b.length - a.length);
  const paths: string[][] = [[]];
  for (let rest = `${text}.`; rest !== "";) {
    const name =
      whole.find((name) =>
        rest.startsWith(`${name}.`) || rest.startsWith(`${name}, `)
      ) ?? rest.split(/\.|, /, 1)[0]!;
    paths.at(-1)!.push(name);
    const endsRegion = rest[name.length] === ",";
    if (endsRegion) {
      paths.push([]);
    }
    rest = rest.slice(name.length + (endsRegion ? 2 : 1));
  }
  return paths;
}

function namesIn(node: MachineNode | undefined): readonly string[] {
  return Object.entries(node?.states ?? {})
    .flatMap(([name, inner]) => [name, ...namesIn(inner)]);
}

function nodeAt(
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
