/**
 * Formats the types of events, for the inspector and the command. XState's own have long ones.
 *
 * @module
 */

const own: readonly (readonly [string, (rest: string) => string])[] = [
  ["xstate.after.", afterText],
  ["xstate.done.actor.", (actor) => `${childText(actor)} done`],
  ["xstate.error.actor.", (actor) => `${childText(actor)} failed`],
  ["xstate.snapshot.", (actor) => `${childText(actor)} changed`],
  ["xstate.done.state.", () => "done"],
  ["xstate.promise.resolve", () => "work done"],
  ["xstate.promise.reject", () => "work failed"],
  ["rookery.failed", () => "attempt failed"],
  ["rookery.parked", () => "parked"],
  ["rookery.refused", () => "event refused"],
  ["rookery.retried", () => "retried by hand"],
  ["rookery.recovered", () => "recovered"],
  ["rookery.changed", () => "machine changed"],
  ["xstate.init", () => "start"],
  ["xstate.stop", () => "stop"],
];

/** Whether XState or Rookery itself sends such events. */
export function isOwnEvent(type: string): boolean {
  return own.some(([prefix]) => type.startsWith(prefix));
}

/** For example `socket.bound`, `after retry`, `after 1 h` or `udp done`. */
export function eventText(type: string): string {
  for (const [prefix, textOf] of own) {
    if (type.startsWith(prefix)) return textOf(type.slice(prefix.length));
  }
  return type;
}

/** The type also has the id of the state. */
function afterText(rest: string): string {
  const [delay = ""] = rest.split(".", 1);
  return `after ${delayName(delay)}`;
}

/** The name of a timer. Numbers are ms. */
export function delayName(name: string): string {
  return /^\d+$/.test(name) ? delayText(Number(name)) : name;
}

const delayUnits = [
  [3_600_000, "h"],
  [60_000, "min"],
  [1_000, "s"],
] as const;

/** The exact duration: `1 h`, `90 s`, `1.5 s`, `250 ms`. */
export function delayText(ms: number): string {
  for (const [unitMs, unit] of delayUnits) {
    // Only seconds have a decimal.
    const finest = unit === "s" ? 100 : unitMs;
    if (ms >= unitMs && ms % finest === 0) return `${ms / unitMs} ${unit}`;
  }
  return `${ms} ms`;
}

/** An `invoke` without an id gets one such as `0.order.paying`. It is shown with the name of its state. */
export function childText(actor: string): string {
  const [, index, state] = /^(\d+)\.(?:.*\.)?([^.\d][^.]*)$/.exec(actor) ?? [];
  if (state) return index === "0" ? state : `${state} ${Number(index) + 1}`;
  return actor === "*" ? "any child" : actor;
}
