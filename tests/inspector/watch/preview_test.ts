import assert from "node:assert/strict";
import { defineOverlay, publishTo } from "rookery";
import {
  createActor,
  createMachine,
  emit,
  raise,
  sendParent,
  sendTo,
} from "xstate";
import { previewOf } from "../../../src/inspector/watch/preview.ts";

Deno.test("a preview lists what built-in actions would send, but not the timers of states", () => {
  const child = createMachine({});
  const machine = createMachine({
    invoke: { id: "bell", src: child },
    initial: "idle",
    states: {
      idle: { on: { go: "busy" } },
      busy: {
        invoke: { id: "worker", src: child },
        after: { 1_000: "idle" },
        entry: [
          sendTo("bell", () => ({ type: "ring" })),
          sendTo("worker", { type: "begin" }),
          raise({ type: "remind" }, { delay: 50 }),
          emit({ type: "begun" }),
          publishTo(defineOverlay("house"), { type: "noise" }),
          { type: "note", params: { event: { type: "unsent" } } },
        ],
      },
    },
  });
  const actor = createActor(machine).start();
  const preview = previewOf(
    machine,
    actor.getSnapshot(),
    { type: "go" },
    undefined,
  );
  actor.stop();
  assert.deepEqual("reason" in preview ? preview : preview.sends, [
    "ring to bell",
    "begin to worker",
    "remind to itself after 50 ms",
    "begun to its listeners",
    "noise to overlay house",
  ]);
});

Deno.test("a preview invents neither a recipient nor a failure for actors that it can't reach", () => {
  const machine = createMachine({
    on: {
      log: {
        actions: sendTo(({ system }) => system.get("audit"), { type: "note" }),
      },
      report: { actions: sendParent({ type: "note" }) },
    },
  });
  const state = createActor(machine).getSnapshot();
  const said = (type: string): unknown => {
    const preview = previewOf(machine, state, { type }, undefined);
    return "reason" in preview ? preview.reason : preview.sends;
  };
  assert.deepEqual(said("log"), ["note to an actor"]);
  assert.equal(
    said("report"),
    "The actor would send to its parent, which a dry run can't reach",
  );
});
