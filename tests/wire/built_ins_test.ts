import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as fc from "fast-check";
import {
  bytesOfBase64,
  decodeBase64,
  getOrInsert,
} from "../../src/wire/built_ins.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";

Deno.test("bytesOfBase64 reads what Buffer writes", async () => {
  await fc.assert(fc.property(fc.uint8Array(), (bytes) => {
    const text = Buffer.from(bytes).toString("base64");
    assert.deepEqual(bytesOfBase64(text), Uint8Array.from(bytes));
  }));
});

Deno.test("bytesOfBase64 allows white space and missing padding, and nothing else", () => {
  for (const text of ["a", "ab=", "a_==", "====", "é", "YR==", "AQIŁ"]) {
    assert.throws(() => bytesOfBase64(text), text);
  }
  for (const text of ["YQ==", "YQ", " Y Q\n"]) {
    assert.deepEqual(bytesOfBase64(text), Uint8Array.of(0x61), text);
  }
});

Deno.test("only canonical base64 is decoded", async () => {
  const unit = fc.constantFrom(..."AQZaz09+/=-_ \n\0éŁ");
  const canonical =
    /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/][AQgw]==|[A-Za-z\d+/]{2}[AEIMQUYcgkosw048]=)?$/;
  await fc.assert(
    fc.property(fc.string({ unit, maxLength: 8 }), (text) => {
      assert.equal(decodeBase64(text) !== undefined, canonical.test(text));
    }),
    { numRuns: 5_000 },
  );
});

Deno.test("bytes in a value have memory of their own, and are refused if their base64 is damaged", () => {
  const valid = encodeValue(Uint8Array.of(1, 2, 3));
  const { buffer } = decodeValue(valid) as Uint8Array;
  assert.deepEqual(new Uint8Array(buffer), Uint8Array.of(1, 2, 3));
  for (
    const text of ["AQ-_", "AR==", "AQIŁ", "AQI!", "AQ I", "AQ==AQID", "AQI"]
  ) {
    assert.throws(
      () => decodeValue(valid.replace("AQID", text)),
      /invalid base64/,
      text,
    );
  }
});

Deno.test("getOrInsert creates a value only if the map lacks the key", () => {
  const map = new Map<string, number | undefined>([["a", undefined]]);
  assert.equal(getOrInsert(map, "a", () => 1), undefined);
  assert.equal(getOrInsert(map, "b", () => 2), 2);
  assert.equal(getOrInsert(map, "b", () => 3), 2);
});
