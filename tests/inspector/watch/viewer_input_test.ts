import assert from "node:assert/strict";
import * as v from "valibot";
import {
  actorAction,
  durableRequest,
  previewRequest,
  viewerOptions,
} from "../../../src/inspector/watch/viewer_input.ts";

Deno.test("a viewer's event keeps all its fields, whatever their names", () => {
  const text = '{"type":"build","constructor":1,"prototype":2,"__proto__":3}';
  const sent = { id: "order/1", event: JSON.parse(text) };
  const action = { action: "send", ...sent };
  const request = { what: "send", ...sent };
  assert.deepEqual(v.parse(previewRequest, sent), sent);
  assert.deepEqual(v.parse(actorAction, action), action);
  assert.deepEqual(v.parse(durableRequest, request), request);
});

Deno.test("a viewer's options contain only known fields that were given", () => {
  assert.deepEqual(v.parse(viewerOptions, { selected: null, x: 1 }), {
    selected: null,
  });
});

Deno.test("invalid requests about durable actors are refused", () => {
  const requests = [
    { what: "drop" },
    { what: "delete", id: "order" },
    { what: "actor", id: `order/${"1".repeat(1_000)}` },
    { what: "list", type: "order", status: "lost" },
    { what: "send", id: "order/1", event: null },
    { what: "send", id: "order/1", event: { type: "" } },
    { what: "send", id: "order/1", event: { type: "xstate.stop" } },
  ];
  assert.deepEqual(requests.filter((it) => v.is(durableRequest, it)), []);
});
