import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  hasRoundedInteger,
  isRoundedInteger,
} from "../../src/protocol/general/rounding.ts";

const number = fc.stringMatching(
  /^-?(0|[1-9]\d{0,3}|[1-9]\d{13,19})(\.0{1,2}|\.\d{1,20})?([eE][+-]?\d{1,4})?$/,
  { size: "medium" },
);

Deno.test("a text has a rounded integer if one of its numbers is one, whatever its strings hold", async () => {
  const space = fc.constantFrom("", " ", "\n", "\t");
  let rounded = 0;
  await fc.assert(
    fc.property(number, number, number, space, (a, b, quoted, space) => {
      const text = JSON.stringify(`\\":${quoted},${quoted}\\`);
      const expected = isRoundedInteger(a) || isRoundedInteger(b);
      if (expected) rounded++;
      for (
        const json of [
          `[${space}${a},${text},${space}${b}]`,
          `{${text}:${space}${a},"b":[[${b}]]}`,
        ]
      ) assert.equal(hasRoundedInteger(json), expected, json);
      assert.equal(hasRoundedInteger(space + a), isRoundedInteger(a));
    }),
    { seed: 1, numRuns: 1_000 },
  );
  assert(rounded > 100 && rounded < 900, `${rounded}`);
});
