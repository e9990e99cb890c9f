import assert from "node:assert/strict";
import { placeOf } from "../../../src/inspector/page/problems/subject_place.ts";
import { fragmentOf } from "../../../src/inspector/page/shell/fragment_text.ts";

Deno.test("each link of a problem leads to its view", () => {
  const spawned = new Map([["till", { node: "b", path: "actors/desk/till" }]]);
  for (
    const [link, fragment] of [
      [{ tab: "overlay town" }, "view=cluster&subject=overlay%20town"],
      [{ path: "durable/store" }, "path=durable/store"],
      [{ actor: "actors/desk/till" }, "path=actors/desk/till"],
      [{ actor: "actors/order/7" }, "durable=order/7"],
      [{ actor: "keyed/room/tea for two" }, "durable=room/tea%20for%20two"],
      [{ actor: "order" }, "durable=order"],
      [{ actor: "till" }, "node=b&path=actors/desk/till"],
      [{ actor: "nobody" }, "view=cluster"],
      [{}, "view=cluster"],
    ] as const
  ) {
    assert.equal(
      fragmentOf(placeOf({ link }, ["order", "room"], spawned)),
      `#${fragment}`,
    );
  }
});
