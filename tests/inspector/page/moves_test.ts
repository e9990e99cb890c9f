import assert from "node:assert/strict";
import {
  moveShownMs,
  type Place,
  placesAfter,
} from "../../../src/inspector/page/keyed/moves.ts";
import { rowOf } from "./rows.ts";

/** Where the key came from after each list, which names the nodes that have it. */
function origins(lists: readonly string[], everyMs = 1_000) {
  let places: ReadonlyMap<string, Place> = new Map();
  return lists.map((nodes, at) => {
    const keys = [{ key: "42", row: rowOf("x") }];
    const hosts = [...nodes].map((node) => ({ node, count: 1, keys }));
    places = placesAfter(places, hosts, at * everyMs);
    return places.get("42")?.from?.node ?? "-";
  }).join("");
}

Deno.test("a key has moved once only another node lists it, also after a gap", () => {
  assert.equal(origins(["b", "b", "a", "a"]), "--bb");
  assert.equal(origins(["b", "", "a"]), "--b");
  assert.equal(origins(["b", "ab", "ab", "a"]), "---b");
});

Deno.test("moves and keys that are gone are forgotten after a while", () => {
  assert.equal(origins(["a", "b", "b", "b"], moveShownMs / 2), "-aa-");
  assert.equal(origins(["a", "", "b"], moveShownMs / 2), "---");
});
