import assert from "node:assert/strict";
import { fromSteps } from "rookery/durable";
import { order, Scene } from "../../problems/scene.ts";

Deno.test("a function with steps finishes in a saved actor, also after a step has failed", async () => {
  const s = new Scene(), ran: string[] = [];
  const desk = await s.desk(
    "saved",
    order(fromSteps(async ({ step }) => {
      await step("charge", () => s.call("503"), { attempts: 20 });
      await step("ship", () => Promise.resolve(ran.push("ship")));
    })),
  );
  s.isBroken = true;
  desk.send({ type: "pay" });
  await s.pass(10);
  s.isBroken = false;
  await s.pass(60);
  assert.deepEqual(ran, ["ship"]);
  assert.equal((await s.sim.settle(desk.snapshot())).value, "paid");
});
