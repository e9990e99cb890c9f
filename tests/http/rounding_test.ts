import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { as, RestWorld } from "./rest_world.ts";

Deno.test("a rounded integer is accepted, and reported once for each route", async () => {
  await using world = await RestWorld.start();
  world.node.spawn(
    "desk",
    createMachine({ on: { go: { actions: () => {} } } }),
  );
  const warningsAfter = async (verb: string, id: string): Promise<number> => {
    const body = `{"type": "go", "path": "\\\\", "id": ${id}, "more": ""}`;
    const { status, text } = await world.ask(
      "POST",
      `/v1/actors/desk/${verb}`,
      {
        as: as.root,
        body,
      },
    );
    assert(status < 300, text);
    return world.events.filter(({ type }) => type === "serve_warning").length;
  };
  for (
    const id of [
      "9007199254740992",
      "1000000000000000000000",
      "0.12345678901234567891",
      "12345678901234567891e-9",
      '"\\" 9007199254740993"',
    ]
  ) {
    assert.equal(await warningsAfter("ask", id), 0, id);
  }
  assert.equal(await warningsAfter("ask", "9007199254740993"), 1);
  assert.equal(await warningsAfter("ask", "9007199254740993"), 1);
  assert.equal(await warningsAfter("send", "[-1234567890123456789]"), 2);
});
