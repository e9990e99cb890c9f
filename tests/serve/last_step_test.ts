// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { room } from "./room.ts";

Deno.test("an ignored event fails as unhandled, even if the next one finishes the actor at once", async () => {
  await using world = await room({}, {}, true);
  const [caller, host] = world.nodes as any[];
  const machine = createMachine({
    initial: "open",
    states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
  });
  host.host("door", machine, { store: false });
  await world.pass(2_000);
  for (const hasId of [false, true]) {
    const door = caller.actor("door", `${hasId}`);
    await world.sim.settle(door.snapshot());
    const outcomes = ["ring", "knock", "close"].map((type) =>
      door.ask({ type }, hasId ? { id: type } : {}).then(
        ({ status }: any) => status,
        ({ code }: any) => code,
      )
    );
    assert.deepEqual(await world.sim.settle(Promise.all(outcomes)), [
      "unhandled",
      "unhandled",
      "done",
    ]);
  }
});
