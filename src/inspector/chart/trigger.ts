/**
 * Describes what triggers the transitions of a machine.
 *
 * @module
 */
import type { AnyStateNode, AnyTransitionDefinition } from "xstate";
import { childText } from "../../protocol/event_types.ts";

// For the page, which imports only from the inspector.
export * from "../../protocol/event_types.ts";

export type ChartTrigger =
  /** `*` and `noun.*` match several events. */
  | { readonly type: "event"; readonly event: string }
  /** Taken as soon as its guard holds. */
  | { readonly type: "always" }
  | {
    readonly type: "after";
    /** A name or milliseconds. */
    readonly delay: string | number;
    /** Milliseconds of a named delay, if they are constant. */
    readonly delayMs?: number;
  }
  /** All nested states are final. */
  | { readonly type: "done" }
  /** `actor` is the id of a child, or `*`. */
  | {
    readonly type: "actor_done" | "actor_error" | "actor_snapshot";
    readonly actor: string;
  };

const prefixes = [
  ["xstate.done.actor.", "actor_done"],
  ["xstate.error.actor.", "actor_error"],
  ["xstate.snapshot.", "actor_snapshot"],
] as const;

export function triggerOf(
  node: AnyStateNode,
  transition: AnyTransitionDefinition,
): ChartTrigger {
  const event: string = transition.eventType;
  if (event === "") return { type: "always" };
  if ("delay" in transition) return afterOf(node, transition.delay);
  if (event === `xstate.done.state.${node.id}`) return { type: "done" };
  for (const [prefix, type] of prefixes) {
    if (event.startsWith(prefix)) {
      return { type, actor: event.slice(prefix.length) };
    }
  }
  return { type: "event", event };
}

function afterOf({ machine }: AnyStateNode, delay: unknown): ChartTrigger {
  if (typeof delay === "number") return { type: "after", delay };
  const name = String(delay);
  const delayMs: unknown = machine.implementations.delays[name];
  return {
    type: "after",
    delay: name,
    ...(typeof delayMs === "number" && { delayMs }),
  };
}

/** For example `socket.bound`, `after retry`, `after quiet (10000 ms)`, `always` or `done of udp`. */
export function triggerText(trigger: ChartTrigger): string {
  switch (trigger.type) {
    case "event":
      return trigger.event;
    case "always":
    case "done":
      return trigger.type;
    case "after": {
      const { delay, delayMs } = trigger;
      if (typeof delay === "number") return `after ${delay} ms`;
      return `after ${delay}${delayMs === undefined ? "" : ` (${delayMs} ms)`}`;
    }
    case "actor_done":
      return `done of ${childText(trigger.actor)}`;
    case "actor_error":
      return `crash of ${childText(trigger.actor)}`;
    case "actor_snapshot":
      return `snapshot of ${childText(trigger.actor)}`;
  }
}

/** Longest text of a value in a chart. */
export const valueCharsMax = 120;

/** Stands for values without a text form, such as functions and cycles. */
export const omitted = "…";

/** `value` as JSON, cut if it is too long. Never throws. */
export function valueText(value: unknown): string {
  if (typeof value === "function") return omitted;
  let text: string | undefined;
  try {
    text = JSON.stringify(value);
  } catch {
    return omitted;
  }
  if (text === undefined) return omitted;
  return text.length > valueCharsMax
    ? text.slice(0, valueCharsMax - 1) + omitted
    : text;
}
