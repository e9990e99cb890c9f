import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { Replicas } from "./replicas.ts";

const note = createMachine({
  context: { text: "" },
  on: { set: { actions: assign({ text: ({ event }) => event.text }) } },
});

Deno.test("a state warns once from three quarters of its limit, counted in bytes", async () => {
  for (const [letter, bytes] of [["x", 1], ["語", 3]] as const) {
    await using all = new Replicas();
    const node = await all.start();
    node.host("note", note);
    for (
      const [kB, warnings] of [[195, 0], [198, 1], [3, 1], [240, 1]] as const
    ) {
      const text = letter.repeat(kB * 1_000 / bytes);
      await all.sim.settle(node.actor("note", "1").ask({ type: "set", text }));
      assert.equal(all.reported("store_warning").length, warnings);
    }
    assert.match(
      all.reported("store_warning")[0]!,
      /note\/1: .* three quarters/,
    );
  }
});
