import assert from "node:assert/strict";
import { toStandardJsonSchema } from "@valibot/to-json-schema";
import * as v from "valibot";
import { eventSchema } from "../../../src/inspector/node/event_schema.ts";

const events = v.union([
  v.object({
    type: v.literal("ship"),
    count: v.optional(v.number(), 3),
    speed: v.union([v.literal("slow"), v.literal("fast")]),
    to: v.object({ city: v.string() }),
    gift: v.optional(v.object({ text: v.string() })),
    tags: v.array(v.string()),
  }),
  v.object({ type: v.picklist(["hold", "cancel"]) }),
]);

/** A schema of a library that implements Standard JSON Schema, such as Zod. */
function standard(schema: v.GenericSchema) {
  const { jsonSchema } = toStandardJsonSchema(schema)["~standard"];
  return {
    "~standard": { ...schema["~standard"], vendor: "other", jsonSchema },
  };
}

Deno.test("schemas of valibot and of other libraries describe forms", () => {
  for (const { fields } of [events, standard(events)].map(eventSchema)) {
    assert.deepEqual(fields("ship"), [
      { path: ["count"], example: 3, isOptional: true },
      {
        path: ["speed"],
        example: "slow",
        isOptional: false,
        options: ["slow", "fast"],
      },
      { path: ["to", "city"], example: "", isOptional: false },
      { path: ["gift"], example: {}, isOptional: true },
      { path: ["tags"], example: [], isOptional: false },
    ]);
    assert.deepEqual(fields("cancel"), []);
    assert.equal(fields("unknown"), undefined);
  }
});

Deno.test("a schema that can't be described still checks events", () => {
  const dated = v.object({ type: v.literal("plan"), at: v.date() });
  const { fields, accept } = eventSchema(standard(dated));
  assert.equal(fields("plan"), undefined);
  assert.throws(
    () => accept({ type: "plan", at: 1 }),
    /Invalid event "plan": at/,
  );
});
