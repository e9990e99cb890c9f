/** The store works, except for one actor, whose timer therefore never fires. No caller notices that. */
import assert from "node:assert/strict";
import { type Append, MemoryStore } from "rookery/durable";
import { createMachine } from "xstate";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { intercepted } from "../support/store_link.ts";
import { Scene } from "./scene.ts";

const timer = createMachine({
  initial: "set",
  states: { set: { after: { 1_000: "fired" } }, fired: {} },
});

const troubles = {
  "refuses": [0, new DataRefused("violates a constraint")],
  "times out for": [20_000, new Error("lock timeout")],
  "hangs for": [730_000, new Error("connection reset")],
} as const;

for (const [what, [afterMs, error]] of Object.entries(troubles)) {
  Deno.test(`a store that ${what} one actor is a problem for as long as that lasts`, async () => {
    const scene = new Scene();
    const store = intercepted(new MemoryStore(), (call, method, [rows]) => {
      const fails = scene.isBroken && method === "append" &&
        (rows as Append[]).length > 0;
      return fails
        ? scene.pause(afterMs).then(() => Promise.reject(error))
        : call();
    });
    const desk = await scene.desk("durable", timer, store as MemoryStore);
    await scene.sim.settle(scene.members[0]!.node.actor("desk", "1").create());
    scene.isBroken = true;
    await scene.pass(720);
    const { critical, rows } = await scene.look();
    assert.deepEqual(critical, ["work_failing"]);
    assert.match(rows.join(), /store_blocked desk\/1/);
    scene.isBroken = false;
    await scene.pass(90);
    assert.deepEqual((await scene.look()).critical, []);
    assert.equal((await scene.sim.settle(desk.snapshot())).value, "fired");
  });
}
