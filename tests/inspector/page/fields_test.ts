import assert from "node:assert/strict";
import { wholeFields } from "../../../src/inspector/page/send/fields.ts";
import { placeholder } from "../../../src/inspector/watch/json_placeholder.ts";

Deno.test("the form doesn't take the note in place of a payload for a field", () => {
  assert.deepEqual(wholeFields(placeholder("Payload not kept.")), {
    payload: {},
    leftOut: ["the payload"],
  });
});
