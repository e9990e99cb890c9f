/**
 * Texts for the state of an actor.
 *
 * @module
 */
import {
  type ActorRow,
  stateText,
  type StateValue,
} from "../../watch/frame.ts";

/** For example `open.bound` or `left.on, right.off`; the status of an actor without states. */
export function stateOf(
  { value, status, isDisconnected, isUnrecorded }: ActorRow,
): string {
  if (isUnrecorded && value === undefined) return "not recorded";
  if (isDisconnected) return "disconnected";
  if (status === "error") return "crashed";
  if (status === "done" && value) return stateText(value) || status;
  if (value === undefined || status !== "active") return status;
  // A machine may have actions, but no states.
  return stateText(value) || status;
}

/** The innermost active states, such as `red · walk`. */
export function innermostText(value: StateValue): string {
  const leaves = leavesOf(value);
  return leaves.map((leaf) => leafText(leaf, leaves)).join(" · ");
}

/** A state's name, after as many of its parents as tell it from the others, such as `left.on` beside `right.on`. */
export function leafText({ region, name }: Leaf, all: readonly Leaf[]): string {
  const namesakes = all.filter((it) => it.name === name && it.region !== region)
    .map((it) => `.${it.region}.${name}`);
  const parents = region === "" ? [] : region.split(".");
  let text = name;
  while (
    parents.length > 0 && namesakes.some((it) => it.endsWith(`.${text}`))
  ) {
    text = `${parents.pop()}.${text}`;
  }
  return text;
}

interface Leaf {
  /** Names of the states around it, with dots. */
  readonly region: string;
  readonly name: string;
}

/** The innermost active states, in the order of the chart. */
export function leavesOf(value: StateValue, region = ""): readonly Leaf[] {
  if (typeof value === "string") return [{ region, name: value }];
  return Object.entries(value).flatMap(([name, inner]) => {
    const within = region === "" ? name : `${region}.${name}`;
    const leaves = leavesOf(inner, within);
    return leaves.length > 0 ? leaves : [{ region, name }];
  });
}
