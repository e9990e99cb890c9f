import assert from "node:assert/strict";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { decodeValue } from "../../../src/wire/values/decode.ts";
import { encodeValue } from "../../../src/wire/values/encode.ts";
import { localCopy } from "../../../src/wire/values/local_copy.ts";
import { tries } from "../../support/sim_scenario.ts";
import {
  objectsIn,
  randomValues,
  references,
  withToJson,
} from "./random_values.ts";

/** What a caller on another node gets. */
function sent(value: unknown): unknown {
  const text = encodeValue(value, { references, lenient: true });
  return decodeValue(text, references);
}

/** Unlike `deepEqual`, this also shows the order of keys, and takes invalid dates for equal. */
function shown(value: unknown): string {
  return inspect(value, { depth: 80, maxArrayLength: null });
}

Deno.test("a local copy equals what another node gets, and shares no object", async () => {
  const numRuns = tries(6_000);
  let copies = 0;
  await fc.assert(
    fc.property(randomValues(), (value) => {
      const copy = localCopy(value);
      if (copy === undefined) return;
      copies++;
      assert.equal(shown(copy), shown(sent(value)));
      assert.ok(objectsIn(copy).isDisjointFrom(objectsIn(value)));
    }),
    { numRuns },
  );
  assert.ok(copies > numRuns / 3, `${copies} copies`);
});

Deno.test("a local copy of plain data follows toJSON, as its text does", () => {
  for (const wrap of withToJson) {
    assert.deepEqual(localCopy({ part: wrap({ secret: "x" }) }), { part: 1 });
  }
});

Deno.test("undefined, dates and unusual keys don't prevent a local copy", () => {
  const value = {
    none: undefined,
    numbers: [NaN, -0, 1n],
    at: new Date(5),
    stock: { 1001: 2 },
    own: JSON.parse(`{"__proto__":{"a":1}}`),
  };
  assert.deepEqual(localCopy(value), value);
});

Deno.test("a local copy gives up at a cycle, and beyond the limits of a text", () => {
  let reads = 0;
  const room = {
    get log() {
      return ++reads;
    },
    players: [] as unknown[],
  };
  room.players.push({ room });
  assert.equal(localCopy(room), undefined);
  assert.equal(reads, 1);

  let deep: unknown = [], endless: unknown = "x".repeat(100_000);
  for (let n = 0; n < 100_000; n++) deep = [deep];
  for (let n = 0; n < 30; n++) endless = { one: endless, other: [endless] };
  assert.equal(localCopy(deep), undefined);
  assert.equal(localCopy(endless), undefined);
});
