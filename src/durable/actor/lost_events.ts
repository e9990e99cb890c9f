/**
 * Decides which stored events an actor keeps as refused although its machine has only ignored them.
 *
 * Most ignored events are harmless, such as duplicates, and delivering them again could do damage. So only two kinds are
 * kept: those that no state can handle, and those that may depend on an earlier event which was refused.
 *
 * @module
 */
import type { AnyMachineSnapshot } from "xstate";
import {
  activeNodes,
  covers,
  handles,
  type MachineNode,
  nodesOf,
} from "../../xstate/machine_nodes.ts";
import type { Bookkeeping } from "../format/record.ts";
import { Ignored } from "../format/refused.ts";

type Behind = Bookkeeping["behind"];

/** How many types of refused events an absent actor remembers, and how long each may be. */
const EARLY_MAX = 16, TYPE_CHARS_MAX = 200;

/** Why an event that this snapshot has ignored must be kept; undefined if it needn't. */
export function whyKept(
  snapshot: AnyMachineSnapshot,
  type: string,
  behind: Behind,
  wallMs: number,
): Ignored | undefined {
  // If a guard has said no, the machine has decided.
  if (activeNodes(snapshot).some((node) => handles(node, type))) {
    return undefined;
  }
  if (!nodesOf(snapshot.machine).some((node) => handles(node, type))) {
    return new Ignored("no state handles it");
  }
  return behind && wallMs < behind.untilMs
    ? new Ignored("it came after a refused event")
    : undefined;
}

/** Adds a refused event that is kept until this time. An actor that doesn't exist has no `snapshot`. */
export function withRefusal(
  behind: Behind,
  snapshot: AnyMachineSnapshot | undefined,
  type: string,
  untilMs: number,
): Behind {
  if (!snapshot) {
    const early = new Set(behind?.early).add(type.slice(0, TYPE_CHARS_MAX));
    return { early: [...early].slice(0, EARLY_MAX), untilMs };
  }
  const left = statesLeftBy(type, activeNodes(snapshot));
  if (left.length === 0) return behind;
  return { states: [...new Set([...behind?.states ?? [], ...left])], untilMs };
}

/** Turns the events that were refused before an actor existed into the states that they would have left. */
export function afterCreation(
  { early = [], untilMs }: NonNullable<Behind>,
  snapshot: AnyMachineSnapshot,
): Behind {
  return early.reduce<Behind>(
    (behind, type) => withRefusal(behind, snapshot, type, untilMs),
    undefined,
  );
}

/** Forgets the states that the actor has left. */
export function afterStep(
  { states = [], untilMs }: NonNullable<Behind>,
  snapshot: AnyMachineSnapshot,
): Behind {
  const active = new Set(activeNodes(snapshot).map(({ id }) => id));
  const left = states.filter((id) => active.has(id));
  return left.length > 0 ? { states: left, untilMs } : undefined;
}

/** Goes by the targets of transitions, since their guards may be what has thrown. */
function statesLeftBy(
  type: string,
  active: readonly MachineNode[],
): readonly string[] {
  const targets = active.flatMap((source) =>
    [...source.transitions].filter(([key]) => covers(key, type))
      .flatMap(([, all]) => all.flatMap(({ target = [] }) => target))
  );
  // A state is left if a target lies in one of its siblings.
  return active.filter((node) =>
    node.parent?.type === "compound" &&
    targets.some((to) => isBelow(to, node.parent!) && !isWithin(to, node))
  ).map(({ id }) => id);
}

function isBelow({ parent }: MachineNode, above: MachineNode): boolean {
  return parent !== undefined && isWithin(parent, above);
}

function isWithin(node: MachineNode, above: MachineNode): boolean {
  return node === above || isBelow(node, above);
}
