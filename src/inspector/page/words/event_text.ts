/**
 * Formats the types of events. XState's own have long ones.
 *
 * @module
 */
import { delayText } from "./durations.ts";
import { childText } from "../../chart/trigger.ts";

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
