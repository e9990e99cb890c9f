/**
 * An actor that is stopped while its supervisor is busy with another one.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromCallback } from "xstate";
import { pair } from "../support/typed_pair.ts";

for (const moment of ["start", "restart", "cleanup"]) {
  Deno.test(`an actor that is stopped in the ${moment} of another frees its name and leaves its groups`, async () => {
    await using nodes = await pair();
    const { a, b } = nodes, idle = createMachine({});
    const worker = a.spawn("worker", idle, { groups: ["jobs"] });
    const at = (now: string) => void (now === moment && worker.stop());
    let starts = 0;
    const owner = a.spawn(
      "owner",
      fromCallback(({ receive }) => {
        at(starts++ === 0 ? "start" : "restart");
        receive(() => assert.fail("jammed"));
        return () => at("cleanup");
      }),
    );
    if (moment === "restart") owner.send({ type: "fail" });
    owner.stop();
    await nodes.pass(1_000);
    assert.equal(b.group("jobs").members.length, 0);
    a.spawn("worker", idle);
  });
}

for (const reaction of ["stops the actor", "restarts its supervisor"]) {
  Deno.test(`a crash reaches its caller and its group if a listener ${reaction}`, async () => {
    await using nodes = await pair();
    const { a, b } = nodes, stops = reaction === "stops the actor";
    const logic = createMachine({
      on: { job: { actions: () => assert.fail("jammed") } },
    });
    const worker = a.supervisor("team").spawn("worker", logic, {
      groups: ["jobs"],
    });
    a.events.subscribe(({ type }) => {
      if (type !== "actor_crashed") return;
      if (stops) worker.stop();
      else a.restart("actors/team");
    });
    await nodes.pass(1_000);
    const { cause } = await nodes.failure(worker.ask({ type: "job" }));
    assert.match(String(cause), /jammed/);
    await nodes.pass(1_000);
    assert.equal(b.group("jobs").members.length, stops ? 0 : 1);
  });
}
