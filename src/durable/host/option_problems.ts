/**
 * Finds what is wrong with the options of `node.host`.
 *
 * @module
 */
import type { AnyStateMachine } from "xstate";
import type { HostOptions } from "../../api/durable.ts";
import type { DurableStore } from "../../ports/store.ts";
import { nodesOf } from "../xstate/machine_nodes.ts";
import {
  isMachine,
  isWork,
  type Logic,
  logicOf,
} from "../xstate/xstate_internals.ts";
import { shown } from "../format/term.ts";
import { isLimited } from "../actor/policy.ts";

/** Returns the problems of the value at a place. */
type Check = (value: unknown, place: string) => readonly string[];

type Fields = Readonly<Record<string, unknown>>;

const DAY_MS = 24 * 3_600_000;

const isCount = (value: unknown): boolean =>
  Number.isSafeInteger(value) && Number(value) > 0;
const count = expect("a whole number from 1", isCount);
const callable = expect("a function", (value) => typeof value === "function");
const limits = {
  concurrency: count,
  rate: shape({ count, perMs: time(366) }, ["count", "perMs"]),
};
const policyChecks = {
  attempts: expect(
    "a whole number from 1, or Infinity",
    (value) => isCount(value) || value === Infinity,
  ),
  retryIf: callable,
  pauseMs: time(366),
  pauseMsMax: time(366),
  // Timers of runtimes overflow after that.
  timeoutMs: time(24),
  ...limits,
  perKey: shape({ key: callable, ...limits }, ["key"]),
};
const policyShape = shape(policyChecks);

const optionNames = Object.keys(
  {
    accepts: true,
    context: true,
    deleteDoneAfterMs: true,
    erlang: true,
    index: true,
    input: true,
    migrate: true,
    requireCreate: true,
    work: true,
  } satisfies Record<keyof HostOptions | "input", true>,
);

/** Lists all problems, each with its place. With a `store`, also what that can't support. */
export function optionProblems(
  machine: AnyStateMachine,
  options: object,
  store?: DurableStore,
): readonly string[] {
  const { work = {}, index = {}, requireCreate = false, input } =
    options as Fields;
  const names = [...new Set(workIn(machine, new Set()))];
  const needs = (
    method: keyof DurableStore,
    place: string,
    what: string,
  ): readonly string[] =>
    !store || store.renewLease && store[method] ? [] : [
      `${place}: this store doesn't support ${what}. Use SQLite, PostgreSQL or MemoryStore`,
    ];
  return [
    ...unknownOptions(options),
    ...expect("true or false", (value) => typeof value === "boolean")(
      requireCreate,
      "requireCreate",
    ),
    ...requireCreate && input
      ? ["input: is never used, since requireCreate is set. Remove one of them"]
      : [],
    ...entries(work, "work", (policy, place, name) => [
      ...names.includes(name) ? [] : [
        `${place}: setup({ actors }) has no promise, callback or observable with this name. It has: ${
          names.join(", ") || "none"
        }`,
      ],
      ...policyShape(policy, place),
      ...isObject(policy) ? conflicts(policy, place) : [],
      ...isObject(policy) && isLimited(policy)
        ? needs("readQueue", place, "limits")
        : [],
    ]),
    ...entries(index, "index", (read, place, field) => [
      .../^[a-z][\w.-]{0,63}$/i.test(field) ? [] : [
        `${place}: a name starts with a letter, and has up to 64 letters, digits and _ . -`,
      ],
      ...field.startsWith("rookery.")
        ? [`${place}: names that start with "rookery." are reserved`]
        : [],
      ...callable(read, place),
      ...needs("findUnindexed", place, "indexes"),
    ]),
  ];
}

/** Released programs may pass other properties, which are ignored. But none of them uses or means the newer options. */
function unknownOptions(options: object): readonly string[] {
  const names = Object.keys(options);
  const isStrict = names.some((name) =>
    /^(works?|index(es)?|indices|require_?created?)$/i.test(name) ||
    Object.hasOwn(policyChecks, name)
  );
  return names.filter((name) => isStrict && !optionNames.includes(name)).map(
    (name) => `${name}: unknown option. Use ${optionNames.join(", ")}`,
  );
}

function conflicts(policy: Fields, place: string): readonly string[] {
  const found = ["retryIf", "pauseMs", "pauseMsMax"]
    .filter((name) =>
      policy.attempts === undefined && policy[name] !== undefined
    )
    .map((name) => `${place}.${name}: has no effect without attempts`);
  if (Number(policy.pauseMs) > Number(policy.pauseMsMax)) {
    found.push(`${place}.pauseMsMax: is less than pauseMs`);
  }
  return found;
}

/** The names of the work of a machine and of its child machines. */
function workIn(
  machine: AnyStateMachine,
  seen: Set<object>,
): readonly string[] {
  if (seen.has(machine)) return [];
  seen.add(machine);
  const named = Object.keys(machine.implementations.actors);
  const invoked = nodesOf(machine).flatMap(({ invoke }) =>
    invoke.map(({ src }) => src)
  );
  return [...named, ...invoked].flatMap((name) => {
    const logic: Logic | undefined = logicOf(machine, name);
    if (logic && isMachine(logic)) return workIn(logic, seen);
    return logic && isWork(logic) && named.includes(name) ? [name] : [];
  });
}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function expect(what: string, isValid: (value: unknown) => boolean): Check {
  return (value, place) =>
    isValid(value) ? [] : [`${place}: expected ${what}, got ${shown(value)}`];
}

function time(daysMax: number): Check {
  return expect(
    `milliseconds from 1 up to ${daysMax} days`,
    (value) =>
      typeof value === "number" && value >= 1 && value <= daysMax * DAY_MS,
  );
}

function entries(
  value: unknown,
  place: string,
  check: (value: unknown, place: string, name: string) => readonly string[],
): readonly string[] {
  if (!isObject(value)) return expect("an object", isObject)(value, place);
  return Object.entries(value).flatMap(([name, inner]) =>
    check(inner, `${place}.${name}`, name)
  );
}

function shape(
  checks: Readonly<Record<string, Check>>,
  required: readonly string[] = [],
): Check {
  return (value, place) =>
    value === undefined ? [] : [
      ...entries(value, place, (inner, place, name) => {
        if (Object.hasOwn(checks, name)) {
          return inner === undefined ? [] : checks[name]!(inner, place);
        }
        return [
          `${place}: unknown option. Use ${Object.keys(checks).join(", ")}`,
        ];
      }),
      ...required.filter((name) => isObject(value) && value[name] === undefined)
        .map((name) => `${place}.${name}: is missing`),
    ];
}
