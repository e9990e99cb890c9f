/**
 * Actors that are spawned while another one starts or stops.
 *
 * @module
 */
import assert from "node:assert/strict";
import { createMachine, fromCallback } from "xstate";
import { pair } from "../support/typed_pair.ts";

Deno.test("an entry action can spawn actors that run, finish or crash at once", async () => {
  await using nodes = await pair();
  const { a, b, settle } = nodes;
  let starts = 0;
  const jam = () => assert.fail("jammed");
  const running = createMachine({
    entry: () => starts++,
    on: { fail: { actions: jam } },
  });
  const finished = createMachine({
    initial: "done",
    states: { done: { type: "final" } },
  });
  const entry = () => {
    a.spawn("running", running);
    a.spawn("finished", finished);
    assert.throws(() => a.spawn("crashed", createMachine({ entry: jam })), {
      code: "exit",
    });
  };
  a.spawn("parent", createMachine({ entry }));
  a.actor("running").send({ type: "fail" });
  assert.equal((await settle(b.actor("running").snapshot())).status, "active");
  assert.equal(starts, 2);
  for (const name of ["finished", "crashed"]) a.spawn(name, running);
});

for (const moment of ["start", "cleanup"]) {
  Deno.test(`the ${moment} of an actor can spawn, host and start a supervisor`, async () => {
    await using nodes = await pair();
    const { a, b, settle } = nodes, idle = createMachine({});
    const add = () => {
      a.spawn("alone", idle);
      a.supervisor("team").spawn("member", idle);
      a.host("room", idle, { store: false });
    };
    a.spawn("owner", fromCallback(() => moment === "start" ? add() : add))
      .stop();
    for (
      const actor of [b.actor("alone"), b.actor("member"), b.actor("room", "1")]
    ) {
      assert.equal((await settle(actor.snapshot())).status, "active");
    }
  });
}

Deno.test("a stop that waits for its supervisor spares a later actor with that name", async () => {
  await using nodes = await pair();
  const { a, settle } = nodes;
  let worker: { stop(): void } | undefined;
  const entry = () => {
    worker?.stop();
    worker = a.spawn("worker", createMachine({}));
  };
  a.spawn("owner", createMachine({ entry }));
  a.restart("actors");
  assert.equal((await settle(a.actor("worker").snapshot())).status, "active");
});
