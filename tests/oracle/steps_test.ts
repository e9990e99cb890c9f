/**
 * Planned steps equal XState's own: the same calls of the program in the same order, the same inspection events, and the same
 * snapshots, down to the order of their parts and which of those two snapshots share.
 *
 * It plans with any version of XState, since it decides which ones `src/xstate/plans/versions.ts` may list.
 */
// deno-lint-ignore-file no-explicit-any -- random machines have no types
import assert from "node:assert/strict";
import { createActor, createMachine, fromCallback, raise } from "xstate";
import { planSteps } from "../../src/xstate/plans/mod.ts";
import { Step } from "../../src/xstate/plans/step.ts";
import { isFullRun, scenario } from "../support/sim_scenario.ts";
import {
  eventTypes,
  type Log,
  randomOf,
  wildMachine,
} from "./wild_machines.ts";

const MACHINES = isFullRun ? 60 : 30;

scenario("planned steps equal those of XState", (first) => {
  const { take } = Step.prototype;
  let planned = 0;
  Step.prototype.take = function () {
    planned++;
    return take.call(this);
  };
  try {
    for (let at = 0; at < MACHINES; at++) {
      const seed = first % 1_000_000 * MACHINES + at;
      compare(`machine ${seed}`, (...given) => runVersions(seed, ...given));
    }
  } finally {
    Step.prototype.take = take;
  }
  assert(planned > 15 * MACHINES, `Only ${planned} steps were planned`);
}, { count: 8 });

const ending = (end: object) => ({
  initial: "p",
  states: { p: { on: { "*": "end" } }, end },
});

/** What few random machines do: a definition, and fields to restore it with. */
const rarities: Record<string, readonly [object, object?]> = {
  "a machine finishes in the state that it was restored in": [
    { ...ending({ type: "final" }), on: { "*": ".end" } },
    { value: "end" },
  ],
  "a region is done before the next one raises an event": [{
    type: "parallel",
    states: {
      p: ending({ type: "final" }),
      q: ending({ entry: raise({ type: "late" }) }),
    },
  }],
  "regions were entered in another order than they are defined in": [
    {
      type: "parallel",
      states: { p: ending({}), q: ending({}), r: ending({}) },
    },
    { value: { r: "p", q: "p", p: "p" } },
  ],
  "two states have one id": [{
    initial: "p",
    states: { p: { id: "twin", on: { "*": "r" } }, q: { id: "twin" }, r: {} },
  }],
  "an output has a function as a field": [{
    ...ending({ type: "final" }),
    output: { mapped: () => 1 },
  }],
  "nothing handles the failure of a child": [
    ending({ invoke: { src: fromCallback(() => assert.fail("child")) } }),
  ],
};

for (const [name, [config, fields]] of Object.entries(rarities)) {
  Deno.test(`planned steps equal those of XState if ${name}`, () =>
    compare(name, (log, prepare) => {
      const machine = createMachine(config);
      prepare(machine);
      const stored = fields && { status: "active", children: {}, ...fields };
      runnerOf(randomOf(1), log)(machine, stored);
    }));
}

type Prepare = (machine: object) => void;

/** Runs a program with plans and without, and compares what it logs. */
function compare(
  name: string,
  program: (log: Log, prepare: Prepare) => void,
): void {
  const traceOf = (prepare: Prepare): string[] => {
    const lines: string[] = [], { warn } = console;
    console.warn = (...parts) => lines.push(JSON.stringify(parts, shown));
    try {
      program(console.warn, prepare);
    } finally {
      console.warn = warn;
    }
    return lines;
  };
  const expected = traceOf(() => {});
  const actual = traceOf((machine) =>
    planSteps(machine, { isAllowed: true, unplannedSteps: 0 })
  );
  const line = expected.findIndex((text, line) => text !== actual[line]);
  const place = `${name}, after ${expected[line - 1]}`;
  assert.deepEqual([place, actual[line]], [place, expected[line]]);
  assert.equal(actual.length, expected.length, place);
}

/** Runs actors in turn, so that the later ones find plans: of their own machine, or of another that has its shape. */
function runVersions(seed: number, log: Log, prepare: Prepare): void {
  const chance = randomOf(~seed), run = runnerOf(chance, log);
  const [first, second, third] = [0, 1, 2].map((version) =>
    wildMachine(seed, version, log)
  );
  const provided = first.provide({
    actions: { count: () => log("provided") },
    guards: { even: ({ context }: any) => context.n % 2 === 1 },
  });
  [first, second, third, provided].forEach(prepare);
  const stored = run(first);
  run(provided);
  const later = run(first, stored);
  for (const machine of [first, second, second, third]) {
    run(machine, migrated(later, machine, chance));
  }
  // A program may move a snapshot to another machine.
  run(third, migrated(undefined, first, chance), first);
}

/** What `migrate` might return: any states, their keys in any order, some of them left out, and fields of the old version. */
function migrated(
  stored: any,
  { root }: any,
  { random, pick, shuffled }: ReturnType<typeof randomOf>,
): object {
  const valueOf = ({ type, states }: any): unknown => {
    const all = Object.keys(states).filter((key) => key !== "back");
    if (all.length === 0 || !random(8)) return {};
    const keys = type === "parallel" || !random(20)
      ? shuffled(all).slice(random(4) ? 0 : 1)
      : [pick(all)];
    return Object.fromEntries(keys.map((key) => [key, valueOf(states[key])]));
  };
  return {
    status: "active",
    value: valueOf(root),
    context: { n: random(10) },
    children: random(2) ? stored?.children ?? {} : {},
    historyValue: pick([undefined, {}, { gone: [{ id: root.id }] }]),
    output: pick([undefined, "old"]),
    error: pick([undefined, "old"]),
  };
}

function runnerOf(
  { random, pick, shuffled }: ReturnType<typeof randomOf>,
  log: Log,
) {
  const numbers = new Map<unknown, number>();
  const numberOf = (part: unknown) =>
    numbers.get(part) ?? numbers.set(part, numbers.size).size - 1;
  const logSnapshot = (it: any): void => {
    log(Object.keys(it), it, it._nodes.map(({ id }: any) => id));
    const inner = typeof it.value === "string" ? [] : Object.values(it.value);
    log([it, ...Object.values(it), ...it._nodes, ...inner].map(numberOf));
  };
  let actor: any, events = 0, microsteps = 0;
  const inspect = (
    { type, actorRef, event, action, snapshot, _transitions }: any,
  ): void => {
    log(type, actorRef.id, event, action, _transitions?.map(numberOf));
    // A child and its parent may keep each other busy.
    if (type === "@xstate.event" && ++events === 100) actor.stop();
    if (_transitions && ++microsteps > 60) assert.fail("endless");
    if (!snapshot?.machine) return;
    logSnapshot(snapshot);
    // What a program adds to one snapshot must not reach the next.
    snapshot.memo = snapshot.tags.add("memo").size;
  };

  /** Returns the last stored snapshot in which the actor was active. */
  return function run(machine: any, snapshot?: any, statesFrom = machine): any {
    const timers = new Set<() => void>();
    const clock = {
      setTimeout: (fire: () => void) => (timers.add(fire), fire),
      clearTimeout: (fire: () => void) => timers.delete(fire),
    };
    events = microsteps = 0;
    const options = { id: "top", clock, inspect, snapshot };
    let stored: unknown;
    try {
      actor = createActor(machine, options);
    } catch (error) {
      // Older versions of XState throw a failure in the first step here.
      return log(error);
    }
    const live = actor.getSnapshot();
    // A store restores the order in which the states were entered, but leaves `value` as it is.
    if (snapshot && live._nodes) {
      const states = [...statesFrom.idMap.values()];
      live._nodes = shuffled<any>(live._nodes).map((state) =>
        statesFrom === machine ? state : states[state.order] ?? state
      );
    }
    actor.subscribe({ error: log });
    actor.on("*", log);
    actor.start();
    for (let at = 0; at < 10 && actor.getSnapshot().status === "active"; at++) {
      stored = structuredClone(actor.getPersistedSnapshot());
      if (random(5)) actor.send({ type: random(50) ? pick(eventTypes) : "*" });
      else [...timers].forEach((fire) => timers.delete(fire) && fire());
    }
    actor.stop();
    return stored;
  };
}

function shown(key: string, value: any): unknown {
  // Bun's messages quote the code that has failed, or name its variable.
  if (value instanceof TypeError) {
    return value.message.replace(/ \(evaluating.*|^\w+(?= is not an Obj)/g, "");
  }
  if (value instanceof Error) return value.message;
  // The warnings of the development build have session ids, which count all actors of the process.
  if (typeof value === "string") return value.replace(/\(x:\d+\)/, "");
  if (value?.sessionId) return `actor ${value.id}`;
  if (value?.machine && value.path) return `state ${value.id}`;
  return value === undefined ? `no ${key}` : value;
}
