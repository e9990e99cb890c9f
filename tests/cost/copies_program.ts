/**
 * Copies, encodes and decodes a context with numbers as keys, for `copies_test.ts`.
 *
 * @module
 */
import { decodeValue } from "../../src/wire/values/decode.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";
import { localCopy } from "../../src/wire/values/local_copy.ts";

const ids = Array.from({ length: 100 }, (_, at) => at + 1);
const context = {
  rows: ids.map((id) => ({ id, title: `Row ${id}` })),
  byId: Object.fromEntries(ids.map((id) => [id, { at: new Date(id) }])),
};

for (let round = 0; round < 300; round++) {
  localCopy(context);
  decodeValue(encodeValue(context));
}
