import assert from "node:assert/strict";
import { defineOverlay, publishTo } from "rookery";
import { createActor, createMachine, emit, raise, sendTo } from "xstate";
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
