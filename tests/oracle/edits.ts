/**
 * Deploys a random edit of a machine in the middle of a run. No edit changes what the machine did before, so an actor that
 * fits must continue exactly as the plain one does.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  checkStored,
  typesIn,
} from "../../src/durable/operate/stored_check.ts";
import { machineOf, Outside } from "./machines.ts";
import { Dice, type Plan, type StatePlan, statesIn } from "./plans.ts";
import { type Expected, Hosted } from "./runs.ts";

/** Each returns false if it doesn't apply to the state. */
const edits: Record<string, (state: StatePlan) => unknown> = {
  "add a delay": (state) => state.type !== "final" && (state.added = "delay"),
  "add an invoke": (state) =>
    state.type !== "final" && (state.added = "invoke"),
  "add a region": (state) =>
    state.type === "parallel" && (state.added = "region"),
  "rename a state": (state) => state.key += "_renamed",
  "rename a delay": ({ after }) => after?.[0] && (after[0].name += "_renamed"),
  "rename an invoke": ({ invoke }) =>
    invoke?.[0]?.id && (invoke[0].id += "_renamed"),
};

/** Returns what became of the actor. */
export async function compareEdited(
  seed: number,
  plan: Plan,
  expected: readonly Expected[],
): Promise<"finished" | "reported" | "extended" | "unaffected"> {
  const dice = new Dice(`edit ${seed}`);
  const at = dice.below(expected.length);
  const states = expected[at]?.states;
  if (!states?.has("top")) return "finished";
  const machinesIn = ({ id }: StatePlan): string[] =>
    [...states].filter(([, active]) => active.has(id)).map(([name]) => name)
      .sort();
  const edited = structuredClone(plan.machines);
  const all = edited.flatMap(statesIn).filter(({ history }) => !history);
  const state = dice.pick(
    dice.chance(0.8)
      ? all.filter((state) => machinesIn(state).length > 0)
      : all,
  );
  const edit = [
    ...dice.some(5, 5, () => dice.pick(Object.keys(edits))),
    "rename a state",
  ].find((name) => edits[name]!(state));
  const place = `${edit} in ${state.id} after step ${at}`;
  const waiting = machinesIn(state);

  await using hosted = new Hosted();
  await hosted.deploy(plan.machines);
  await hosted.compare(expected.slice(0, at + 1));
  await hosted.stop();
  const { store, outside } = hosted;
  const before = await store.load("m/1");
  const type = typesIn({ m: machineOf(edited, new Outside()) }).get("m")!;
  const { reasons, additions } = await checkStored(store, "m", type);
  await hosted.deploy(edited);
  if (reasons.length > 0) {
    const { reason } = reasons[0]!;
    assert.ok(waiting.length > 0 || !state.added, `${place}: ${reason}`);
    assert.ok(!state.added || reason.includes("fails"), `${place}: ${reason}`);
    await assert.rejects(
      hosted.snapshot(),
      ({ message }: Error) => message.includes(reason),
      place,
    );
    assert.equal((await store.load("m/1"))!.state, before!.state, place);
    await hosted.deploy(plan.machines);
    await hosted.snapshot();
    await hosted.compare(expected.slice(at + 1));
    return "reported";
  }
  await hosted.snapshot();
  if (state.added) {
    assert.equal(additions.length > 0, waiting.length > 0, place);
    // A parent may react to the new snapshot of its child, and leave or enter the state.
    if (outside.lines.length === 0) {
      assert.deepEqual(outside.added.sort(), waiting, place);
    }
  } else if (additions.length > 0) {
    // Under its new name, what was over is new.
    assert.ok(
      waiting.length > 0 &&
        additions.every(({ reason }) => reason.includes("_renamed")),
      place,
    );
  } else await hosted.compare(expected.slice(at + 1));
  return additions.length > 0 ? "extended" : "unaffected";
}
