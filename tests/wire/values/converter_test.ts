import assert from "node:assert/strict";
import * as fc from "fast-check";
import { Converter } from "../../../src/wire/values/converter.ts";
import {
  ADDED_REPLY,
  type EncodeOptions,
  encodeValue,
  withReplyHooks,
} from "../../../src/wire/values/encode.ts";
import { callsOf } from "../../support/count_calls.ts";
import { tries } from "../../support/sim_scenario.ts";
import { randomValues, references, withToJson } from "./random_values.ts";

/** The text or the error. The two ways notice at different points that a text is too long, so that count is left out. */
function outcomeOf(value: unknown, options: EncodeOptions): string {
  try {
    return encodeValue(value, options);
  } catch (error) {
    return `${error}`.replace(/\d+ characters or more/, "");
  }
}

function withoutConverter<Result>(work: () => Result): Result {
  const { text } = Converter.prototype;
  Converter.prototype.text = () => undefined;
  try {
    return work();
  } finally {
    Converter.prototype.text = text;
  }
}

Deno.test("the converter writes the same text as the encoder, and leads to the same errors", async () => {
  const choices = fc.record({
    lenient: fc.boolean(),
    hasReplies: fc.boolean(),
    percent: fc.nat(100),
  });
  const writeReply = (value: object) => ADDED_REPLY in value ? 0 : undefined;
  await fc.assert(
    fc.property(randomValues(withToJson), choices, (value, choice) => {
      const options: EncodeOptions = {
        references: choice.hasReplies
          ? withReplyHooks(references, { writeReply })
          : references,
        lenient: choice.lenient,
      };
      const { length } = outcomeOf(value, options);
      const part = Math.floor(length * choice.percent / 100);
      for (const charsMax of [Infinity, length, length - 1, part]) {
        const write = () => outcomeOf(value, { ...options, charsMax });
        assert.equal(write(), withoutConverter(write));
      }
    }),
    { numRuns: tries(4_500) },
  );
});

function rowsWith(more: object = {}): object[] {
  return Array.from({ length: 300 }, (_, id) => ({ id, tags: ["a"], ...more }));
}

async function piecesOf(value: unknown): Promise<number> {
  return (await callsOf(JSON, "stringify", () => encodeValue(value))).length;
}

Deno.test("undefined, dates, maps and sets are written in one piece with the rest", async () => {
  for (const odd of [undefined, new Date(5), new Map([[1, 2]]), new Set([1])]) {
    assert.equal(await piecesOf({ odd, rows: rowsWith() }), 1);
    assert.equal(await piecesOf({ rows: rowsWith({ odd }) }), 1);
    assert.equal(await piecesOf({ odd, rows: rowsWith({ reply: "Yes" }) }), 1);
  }
});

Deno.test("a part that can't be converted doesn't slow its siblings", async () => {
  for (const odd of [1n, new Error("Declined"), /a/]) {
    assert.ok(await piecesOf({ odd, rows: rowsWith() }) < 10);
    assert.ok(await piecesOf({ rows: rowsWith(), odd }) < 10);
  }
});

Deno.test("the converter tries a part that it can't convert once, and soon stops trying", () => {
  let reads = 0;
  const row = () => ({
    get big() {
      return BigInt(++reads);
    },
  });
  encodeValue([undefined, [[[row()]]]]);
  assert.equal(reads, 2);
  reads = 0;
  encodeValue([undefined, Array.from({ length: 1_000 }, row)]);
  assert.ok(reads < 1_100, `${reads} reads`);
});

Deno.test("the converter doesn't read the reply of a request", () => {
  const get = Object.assign(() => assert.fail("It has read the reply"), {
    [ADDED_REPLY]: true,
  });
  const event = Object.defineProperty({ none: undefined }, "reply", {
    get,
    enumerable: true,
  });
  assert.equal(encodeValue(event), `{"none":{"$":"undefined"}}`);
});

Deno.test("the converter stops at the limit of the text", () => {
  let reads = 0;
  const rows = Array.from({ length: 10_000 }, () => ({
    get none() {
      return void reads++;
    },
  }));
  assert.throws(() => encodeValue(rows, { charsMax: 100 }), /the limit is 100/);
  assert.ok(reads < 50, `${reads} reads`);
});
