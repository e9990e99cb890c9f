/**
 * Runs a plan with `createActor`, `spawn` and `host`, and compares the runs.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any -- random machines have no types
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { effectId, MemoryStore } from "rookery/durable";
import { simulation, VirtualClock } from "rookery/sim";
import { createActor } from "xstate";
import { AllowedDifferences, isRunning } from "./differences.ts";
import { machineOf, Outside } from "./machines.ts";
import { type Plan, type StatePlan, type Step, STEP_MS } from "./plans.ts";

/** What can be seen after a step. */
interface Seen {
  readonly lines: readonly string[];
  readonly work: readonly string[];
  readonly snapshot: unknown;
}

/** A step with its result in plain XState. */
export interface Expected {
  readonly step: Step;
  readonly seen: Seen;
  /** Whether the event makes the machine throw. The plain actor doesn't get it then. */
  readonly isRefused: boolean;
  /** The active states of the running machines, by their names. */
  readonly states: ReadonlyMap<string, ReadonlySet<string>>;
}

/** Returns the steps until the actor fails, or an allowed difference matters. */
export async function expectedOf(plan: Plan): Promise<readonly Expected[]> {
  const refused = new Set<Step>();
  const allowed = await runPlain(plan, refused, true);
  const plain = await runPlain(plan, refused, false);
  const end = plain.findIndex(({ seen }, at) =>
    JSON.stringify(seen) !== JSON.stringify(allowed[at]?.seen)
  );
  return allowed.slice(0, end < 0 ? plain.length : end);
}

/** Returns all steps of a plain actor that has the allowed differences. */
export function allowedOf(plan: Plan): Promise<readonly Expected[]> {
  return runPlain(plan, new Set(), true);
}

/** A few machines multiply their children, and would take minutes even in plain XState. Their runs end before that step. */
const ACTORS_MAX = 3_000;

async function runPlain(
  plan: Plan,
  refused: Set<Step>,
  hasDifferences: boolean,
): Promise<Expected[]> {
  const clock = new VirtualClock();
  const differences = hasDifferences
    ? new AllowedDifferences(clock)
    : undefined;
  const outside = differences ?? new Outside();
  const refs: any[] = [];
  const actor = createActor(machineOf(plan.machines, outside), {
    clock,
    inspect: ({ type, actorRef }) => {
      if (type !== "@xstate.actor") return;
      refs.push(actorRef);
      differences?.watch(actorRef);
      if (refs.length > ACTORS_MAX) refs[0].system._relay = () => {};
    },
  });
  let hasFailed = false;
  actor.subscribe({ error: () => hasFailed = true });
  actor.start();
  const expected: Expected[] = [];
  for (const step of plan.steps) {
    const isRefused = refused.has(step);
    if (step.do !== "event") drive(step, outside);
    else if (!isRefused) {
      actor.send({ type: step.event });
      if (hasFailed && differences && expected.length > 0) {
        return runPlain(plan, refused.add(step), true);
      }
    }
    // Lets a promise deliver its result.
    await Promise.resolve();
    clock.advance(STEP_MS);
    if (hasFailed || refs.length > ACTORS_MAX) break;
    const states = new Map<string, ReadonlySet<string>>();
    for (const ref of refs.filter(isRunning)) {
      const { context, tags } = ref.getSnapshot();
      if (tags) states.set(context.name, tags);
    }
    expected.push({
      step,
      isRefused,
      states,
      seen: seenOf(outside, actor.getSnapshot()),
    });
    if (!isRunning(actor)) break;
  }
  return expected;
}

const settings = { topologies: {}, warnings: false, drain_ms: 0 } as const;

export async function compareSpawned(
  plan: Plan,
  expected: readonly Expected[],
): Promise<void> {
  if (expected.length === 0) return;
  const sim = simulation({ seed: 1 });
  const outside = new Outside();
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  try {
    const actor = node.spawn("m", machineOf(plan.machines, outside));
    for (const [at, { step, seen, isRefused, states }] of expected.entries()) {
      if (step.do !== "event") drive(step, outside);
      else if (!isRefused) actor.send({ type: step.event });
      await sim.advanceAsync(STEP_MS);
      const place = `spawn, step ${at}`;
      // The name of a finished actor is free again.
      if (!states.has("top")) {
        return assert.deepEqual(
          { place, lines: outside.lines },
          { place, lines: seen.lines },
        );
      }
      assert.deepEqual(
        { place, ...seenOf(outside, await sim.settle(actor.snapshot())) },
        { place, ...seen },
      );
    }
  } finally {
    await sim.settle(node.stop());
  }
}

/** A durable actor, and the processes that run it one after the other. */
export class Hosted implements AsyncDisposable {
  readonly store = new MemoryStore();
  readonly outside = new Outside();
  readonly #sim = simulation({ seed: 1 });
  /** Effect ids by the name of the work. */
  readonly #ids = new Map<string, string>();
  #machines: readonly StatePlan[] = [];
  #node: Node | undefined;

  /** Replaces the process. */
  async deploy(machines: readonly StatePlan[]): Promise<void> {
    const sim = this.#sim, { outside, store } = this;
    await this.stop();
    assert.deepEqual([...outside.work.keys()], [], "work outlives its node");
    outside.ids = 0;
    this.#machines = machines;
    this.#node = await sim.settle(
      startNode(
        { ...settings, durable: { store, state_bytes_max: 4_000_000 } },
        sim.host("10.0.0.1"),
      ),
    );
    this.#node.host("m", machineOf(machines, outside));
    await sim.advanceAsync(0);
    outside.isRestarting = false;
  }

  async snapshot(): Promise<unknown> {
    const snapshot = await this.#sim.settle(
      this.#node!.actor("m", "1").snapshot(),
    );
    await this.#sim.advanceAsync(0);
    return snapshot;
  }

  async compare(expected: readonly Expected[]): Promise<void> {
    const sim = this.#sim, { outside } = this;
    for (const [at, { step, seen, isRefused }] of expected.entries()) {
      const place = `host, step ${at}`;
      if (step.restarts) await this.deploy(this.#machines);
      if (step.do === "event") {
        const asked = this.#node!.actor("m", "1").ask({ type: step.event });
        const error = await sim.settle(asked).then(
          () => undefined,
          (error) =>
            ["unhandled", "exit"].includes(error.code) ? undefined : error,
        );
        assert.equal(
          error !== undefined,
          isRefused,
          `${place}: ${error?.stack}`,
        );
      } else drive(step, outside);
      await sim.advanceAsync(STEP_MS);
      assert.deepEqual(
        { place, ...seenOf(outside, await this.snapshot()) },
        { place, ...seen },
      );
      this.#checkIds();
    }
  }

  async stop(): Promise<void> {
    this.outside.isRestarting = true;
    if (this.#node) await this.#sim.settle(this.#node.stop());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #checkIds(): void {
    for (const [name, { self }] of this.outside.work) {
      const id = effectId(self);
      assert.equal(
        id,
        this.#ids.get(name) ?? id,
        `${name} has a new effect id`,
      );
      this.#ids.set(name, id);
    }
    assert.equal(
      new Set(this.#ids.values()).size,
      this.#ids.size,
      "an effect id is used twice",
    );
  }
}

/** Lets running work do what the step says. */
function drive({ do: what, event, index }: Step, { work }: Outside): void {
  if (what === "wait" || what === "event") return;
  const names = [...work.keys()].filter((name) => work.get(name)![what]).sort();
  const name = names[index % names.length];
  if (name === undefined) return;
  const act = work.get(name)![what]!;
  if (what !== "emit") work.delete(name);
  act(event === "LOOK" ? "A" : event);
}

function seenOf(
  outside: Outside,
  { status, value, output, context: { n, serial, seen } }: any,
): Seen {
  const states = JSON.stringify(value).replaceAll("_renamed", "");
  return {
    lines: outside.lines.splice(0),
    work: [...outside.work.keys()].sort(),
    snapshot: { status, states, output, n, serial, seen },
  };
}
