import assert from "node:assert/strict";
import { withSavedReplies } from "../../src/keyed/kept_replies.ts";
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
  const mark = { $: "undefined", is: 0, was: "reply" };
  const alike = [mark, JSON.stringify(mark), { was: "reply" }, undefined, null];
  const plain = [{ is: mark.is }, { $: "undefined", was: "reply" }];
  return { first, waiting: new Map([[1, { second }]]), alike, plain, ref };
}

let index = 0;
const state = encodeValue(stateWith(reply, reply, actor), {
  references: { ...references, writeReply: () => index++ },
});

Deno.test("a durable host reads each reply as undefined, and all else as it is", () => {
  assert.deepEqual(
    decodeValue(withSavedReplies(state), {
      ...references,
      readReply: assert.fail,
    }),
    stateWith(undefined, undefined, ["reply"]),
  );
});

Deno.test("the replies of a state are replies again, in a save without their indexes, and nothing else is", () => {
  const replyAt = (index: number | undefined) => ({ index });
  const read = (text: string) => decodeValue(text, { ...references, replyAt });
  assert.deepEqual(read(state), stateWith(replyAt(0), replyAt(1), ["reply"]));
  const saved = withSavedReplies(state), gone = replyAt(undefined);
  assert.deepEqual(read(saved), stateWith(gone, gone, ["reply"]));
  assert.ok(saved.startsWith('{"first":{"$":"undefined","was":"reply"},'));
});
