import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { as, RestWorld } from "./rest_world.ts";

Deno.test("a body with an integer that JSON would round is refused, and reaches no actor", async () => {
  await using world = await RestWorld.start();
  const got: unknown[] = [];
  world.node.spawn(
    "desk",
    createMachine({
      on: { go: { actions: ({ event }) => got.push(event.id) } },
    }),
  );
  const post = (verb: string, id: string) =>
    world.ask("POST", `/v1/actors/desk/${verb}`, {
      as: as.root,
      body: `{"type": "go", "path": "\\\\", "id": ${id}, "more": ""}`,
    });
  for (
    const id of [
      "9007199254740993",
      "9007199254740993.0",
      "[-1234567890123456789]",
      "1E999",
    ]
  ) {
    for (const verb of ["ask", "send"]) {
      const { status, text } = await post(verb, id);
      assert.equal(status, 400, id);
      assert.match(text, /Send it as a string/);
    }
  }
  const accepted = [
    "9007199254740992",
    "1000000000000000000000",
    "1.7976931348623157e+308",
    "0.12345678901234567891",
    "12345678901234567891e-9",
    '"\\" 9007199254740993"',
  ];
  for (const id of accepted) {
    assert.equal((await post("ask", id)).status, 200, id);
  }
  assert.deepEqual(got, accepted.map((id) => JSON.parse(id)));
});
