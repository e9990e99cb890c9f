import assert from "node:assert/strict";
import { placeOf } from "../../../src/inspector/page/problems/subject_place.ts";
import { fragmentOf } from "../../../src/inspector/page/shell/fragment_text.ts";

Deno.test("each form of subject in 0.7 leads to its view", () => {
  const spawned = new Map([["till", { node: "b", path: "actors/desk/till" }]]);
  for (
    const [subject, fragment] of Object.entries({
      "overlay town, ticket": "view=cluster&subject=overlay%20town",
      "topology gossip": "view=cluster&subject=topology%20gossip",
      "actors/desk/till": "path=actors/desk/till",
      "next attempt of actors/oven": "path=actors/oven",
      "next attempt of actors/order/7": "durable=order/7",
      "keyed/room/tea for two": "durable=room/tea%20for%20two",
      "room/a on b@10.0.0.2": "durable=room/a",
      "actors of order": "durable=order",
      "queue order/charge": "durable=order",
      "pay for order/7": "durable=order/7",
      "calls to till": "node=b&path=actors/desk/till",
      "store": "path=durable/store",
      "calls to nobody": "view=cluster",
      "event loop": "view=cluster",
    })
  ) {
    assert.equal(
      fragmentOf(placeOf({ subject }, ["order", "room"], spawned)),
      `#${fragment}`,
      subject,
    );
  }
});
