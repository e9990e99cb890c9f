/**
 * Rebuilds a machine from its reported configuration.
 *
 * `@statelyai/inspect` replaces what is nested more than ten levels deep by a placeholder, which begins with the transitions
 * of the fourth level of states. The chart then shows what has arrived.
 *
 * @module
 */
import { type AnyStateMachine, createMachine } from "xstate";

export interface Rebuilt {
  readonly machine: AnyStateMachine;
  /** Whether the chart lacks something. */
  readonly isCut: boolean;
}

type Config = Readonly<Record<string, unknown>>;

/** Charts don't show the values within these fields. */
const undrawn = new Set([
  "context",
  "input",
  "meta",
  "output",
  "params",
  "src",
]);

/**
 * Returns undefined for logic that is no machine.
 *
 * @throws If the definition is invalid.
 */
export function rebuild(definition: string): Rebuilt | undefined {
  const config: Config = JSON.parse(definition);
  // Programs report other actors with nothing but their name.
  if (Object.keys(config).every((key) => key === "id")) return undefined;
  const isCut = hasCut(config);
  try {
    return { machine: createMachine(repaired(config, true)), isCut };
  } catch (error) {
    if (!isCut) throw error;
    // A transition leads to a state that is missing.
    return { machine: createMachine(repaired(config, false)), isCut };
  }
}

function repaired(state: unknown, hasDetails: boolean): Config {
  const { states, initial, ...fields } = isObject(state) ? state : {} as Config;
  const { id, type } = fields;
  const own = hasDetails ? withoutCuts(fields) as Config : { id, type };
  if (!isObject(states)) return own;
  const children = Object.entries(states)
    .map(([key, child]) => [key, repaired(child, hasDetails)]);
  return { ...own, initial, states: Object.fromEntries(children) };
}

function withoutCuts(value: unknown): unknown {
  if (!isObject(value)) return value;
  const entries = Object.entries(value)
    .filter(([, part]) => !isPlaceholder(part))
    .map(([key, part]) => [key, withoutCuts(part)]);
  return Array.isArray(value)
    ? entries.map(([, part]) => part)
    : Object.fromEntries(entries);
}

/** The keys of `states` and `on` are names that the program has chosen. */
function hasCut(value: unknown, hasNames = false): boolean {
  if (!isObject(value)) return isPlaceholder(value);
  return Object.entries(value).some(([key, part]) =>
    (hasNames || !undrawn.has(key)) &&
    hasCut(part, !hasNames && (key === "states" || key === "on"))
  );
}

function isPlaceholder(value: unknown): boolean {
  return value === "[Object]" || value === "[Array]";
}

function isObject(value: unknown): value is Config {
  return typeof value === "object" && value !== null;
}
