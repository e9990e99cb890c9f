/**
 * Makes stored states fit the machine that continues them.
 *
 * @module
 */
import type { StoredState } from "../../api/durable.ts";
import { check as checkValue } from "../../processes/typed/validated.ts";
import { reasonOf } from "../../protocol/reason.ts";
import type { HostedType } from "./hosted_type.ts";
import { misfitsOf } from "./machine_version.ts";
import type { StoredMachine } from "./stored_machine.ts";

/** A stored state doesn't fit. */
export class Misfit extends TypeError {
  /** The version of the machine that wrote it. */
  readonly version: string;

  constructor(message: string, version: string, options?: ErrorOptions) {
    super(message, options);
    this.version = version;
  }
}

/**
 * Returns the state with which the machine continues, migrated if another version wrote it.
 *
 * @throws {Misfit} Lists the reasons.
 */
export function fitState(
  id: string,
  type: HostedType,
  stored: StoredMachine,
  writtenBy: string,
): StoredMachine {
  const isCurrent = writtenBy === type.version;
  let { state, misfits } = check(type, stored, isCurrent);
  const { migrate } = type;
  if (migrate && (!isCurrent || misfits.length > 0)) {
    const next = migrated(id, stored, writtenBy, migrate);
    ({ state, misfits } = check(type, next, false));
  }
  if (misfits.length === 0) return state;
  const what = migrate ? "The migrated" : "The stored";
  throw new Misfit(
    `${what} state of ${id} doesn't fit its machine any more:\n- ${
      misfits.join("\n- ")
    }`,
    writtenBy,
  );
}

/** Returns the state with its checked context, and the reasons why it doesn't fit. */
function check(
  { machine, context }: HostedType,
  state: StoredMachine,
  isCurrent: boolean,
): { state: StoredMachine; misfits: readonly string[] } {
  const misfits = isCurrent ? [] : misfitsOf(machine, state);
  if (!context) return { state, misfits };
  const snapshot = state.snapshot as StoredState;
  const { value, problems = [] } = checkValue(snapshot.context, context);
  return {
    state: { ...state, snapshot: { ...snapshot, context: value } },
    misfits: [...misfits, ...problems.map((text) => `Its context: ${text}`)],
  };
}

function migrated(
  id: string,
  { snapshot, timers, running, lastNumber }: StoredMachine,
  version: string,
  migrate: NonNullable<HostedType["migrate"]>,
): StoredMachine {
  let state: StoredState;
  try {
    state = migrate({ ...snapshot as StoredState, timers }, version);
  } catch (error) {
    throw new Misfit(
      `Cannot migrate ${id} from version ${version}: ${reasonOf(error)}`,
      version,
      { cause: error },
    );
  }
  if (!isState(state)) {
    throw new Misfit(
      `Cannot migrate ${id} from version ${version}: \`migrate\` must return the state that it got, with your changes`,
      version,
    );
  }
  const { timers: kept, ...next } = state;
  return {
    snapshot: next,
    // XState cancels a delay by the type of its event.
    timers: (kept as StoredMachine["timers"]).map((timer) =>
      timer.id.startsWith("xstate.after.")
        ? { ...timer, id: timer.event.type }
        : timer
    ),
    // Other work that starts in the place of a removed child gets a new id.
    running: Object.fromEntries(
      Object.entries(running).filter(([path]) => hasChild(next, path)),
    ),
    lastNumber,
  };
}

function isState(value: unknown): value is StoredState {
  if (typeof value !== "object" || value === null) return false;
  const state = value as Partial<StoredState>;
  const isObject = (part: unknown) => typeof part === "object" && part !== null;
  return (typeof state.value === "string" || isObject(state.value)) &&
    isObject(state.context) && isObject(state.children) &&
    Array.isArray(state.timers);
}

/** Whether there is a child at a path such as `/a/b`. */
function hasChild(snapshot: unknown, path: string): boolean {
  let found = snapshot as Pick<StoredState, "children"> | undefined;
  for (const id of path.split("/").slice(1)) {
    const child = found?.children?.[decodeURIComponent(id)];
    found = child?.snapshot as typeof found;
  }
  return found !== undefined;
}
