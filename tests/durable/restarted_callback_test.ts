/** A callback that starts again lacks the events of its earlier run, and its host gets a report. */
import assert from "node:assert/strict";
import { createMachine, forwardTo, fromCallback } from "xstate";
import { HeldActor } from "../../src/statecharts/held_actor.ts";
import { MissedEvents } from "../../src/statecharts/missed_events.ts";

const machine = createMachine(
  {
    invoke: { id: "feed", src: "feed" },
    on: { watch: { actions: forwardTo("feed") } },
  },
  { actors: { feed: fromCallback(() => {}) } },
);

for (const isReloaded of [false, true]) {
  const cause = isReloaded ? "with its actor" : "alone";
  Deno.test(`a callback that restarts ${cause} is reported only if it had received an event`, () => {
    const reported: unknown[] = [];
    const host = {
      wallMs: () => 0,
      newEffectId: () => "effect",
      created: () => {},
      input: () => {},
      outgoing: () => true,
      report: (error: unknown) =>
        reported.push(error instanceof MissedEvents ? error.work : error),
      running: new Map(),
    };
    let held = new HeldActor("job/1", machine, host, {
      input: undefined,
      lastNumber: 0,
    });
    const restart = () => {
      held.stopRun("effect");
      if (isReloaded) {
        held = new HeldActor(
          "job/1",
          machine,
          host,
          held.store(() => true),
        );
      }
      held.release(() => true);
    };
    held.release(() => true);
    restart();
    held.send({ type: "watch" });
    held.release(() => true);
    assert.deepEqual(reported, []);
    restart();
    assert.deepEqual(reported, ["feed"]);
  });
}
