import assert from "node:assert/strict";
import {
  withLoadedReplies,
  withSavedReplies,
} from "../../src/keyed/kept_replies.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import { ADDED_REPLY, encodeValue } from "../../src/wire/values/encode.ts";

const reply = Object.assign(() => {}, { [ADDED_REPLY]: true });
const actor = new (class Actor {})();
const references = {
  write: (value: object) => value === actor ? ["reply"] : undefined,
  read: (address: unknown) => address,
};

/** A state with two replies, among values that look like one. */
function stateWith(first: unknown, second: unknown, ref: unknown) {
  const mark = { $: "actor", is: ["/reply", 0] };
  const alike = [mark, JSON.stringify(mark), { was: "reply" }, undefined, null];
  const plain = [{ is: mark.is }, { $: "undefined", was: "reply" }];
  return { first, waiting: new Map([[1, { second }]]), alike, plain, ref };
}

let index = 0;
const state = encodeValue(stateWith(reply, reply, actor), {
  references,
  replies: () => ["/reply", index++],
});

Deno.test("a durable host reads each reply as undefined, and all else as it is", () => {
  assert.deepEqual(
    decodeValue(withSavedReplies(state), references),
    stateWith(undefined, undefined, ["reply"]),
  );
});

Deno.test("the replies of a save are replies again once it is loaded, and nothing else is", () => {
  assert.deepEqual(
    decodeValue(
      withLoadedReplies(JSON.parse(withSavedReplies(state))),
      references,
    ),
    stateWith(["/reply", 0], ["/reply", 0], ["reply"]),
  );
});
