/**
 * Describes the actions of a machine.
 *
 * @module
 */
import { inlineCode } from "./inline_code.ts";
import { omitted, valueText } from "./trigger.ts";

export interface ChartAction {
  /** As in `setup()`, or the name of an XState action such as `assign`. */
  readonly name: string;
  /** Parameters as text. */
  readonly params?: string;
  /** Whether it is defined in the machine itself and not in `setup()`. */
  readonly isInline?: true;
  /** The beginning of an anonymous function's body. */
  readonly code?: string;
}

/** XState's actions are functions with their parameters as properties. */
interface BuiltIn {
  readonly name: string;
  readonly type?: string;
  readonly [given: string]: unknown;
}

/** JavaScript names an anonymous function after the property that holds it. */
const noNames = new Set(["", "actions", "entry", "exit"]);

/** Leaves out the actions that XState adds for the timers of `after`. */
export function actionsOf(
  actions: readonly unknown[],
): readonly ChartAction[] {
  return actions.filter((action) => !isTimer(action)).map(actionOf);
}

function actionOf(action: unknown): ChartAction {
  if (typeof action === "string") return { name: action };
  if (typeof action === "function") {
    return inlineOf(action as unknown as BuiltIn);
  }
  const { type, params } = action as { type: string; params?: unknown };
  return {
    name: type,
    ...(params !== undefined && { params: valueText(params) }),
  };
}

function inlineOf(action: BuiltIn): ChartAction {
  const { name, type } = action;
  if (type?.startsWith("xstate.")) {
    const params = givenTo(action);
    return {
      name: type.slice("xstate.".length),
      ...(params !== "" && { params }),
      isInline: true,
    };
  }
  // Bundlers rename functions, but not this property.
  if (type === "publishTo") {
    const params = `${nameOr(action.overlay)}, ${eventName(action.event)}`;
    return { name: type, params, isInline: true };
  }
  return noNames.has(name)
    ? { name: "unnamed action", isInline: true, ...inlineCode(action) }
    : { name, isInline: true };
}

/** Parameters of an XState action, if they are known before it runs. */
function givenTo(action: BuiltIn): string {
  switch (action.type) {
    case "xstate.assign":
      return isRecord(action.assignment)
        ? Object.keys(action.assignment).join(", ")
        : "";
    case "xstate.raise":
    case "xstate.emit":
      return eventName(action.event);
    case "xstate.sendTo":
      return `${nameOr(action.to)}, ${eventName(action.event)}`;
    case "xstate.spawnChild":
      return nameOr(action.src);
    case "xstate.stopChild":
      return nameOr(action.actorRef);
    case "xstate.cancel":
      return nameOr(action.sendId);
    default:
      return "";
  }
}

function eventName(event: unknown): string {
  return isRecord(event) ? nameOr(event.type) : omitted;
}

function nameOr(value: unknown): string {
  return typeof value === "string" ? value : omitted;
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

function isTimer(action: unknown): boolean {
  if (typeof action !== "function") return false;
  const { type, event, sendId } = action as unknown as BuiltIn;
  if (type === "xstate.cancel") return isAfter(sendId);
  return type === "xstate.raise" && isRecord(event) && isAfter(event.type);
}

function isAfter(name: unknown): boolean {
  return typeof name === "string" && name.startsWith("xstate.after.");
}

/** Formats actions, for example `remember, tellHeard`. */
export function actionsText(actions: readonly ChartAction[]): string {
  return actions.map(({ name, params, code }) =>
    params === undefined ? code ?? name : `${name}(${params})`
  ).join(", ");
}
