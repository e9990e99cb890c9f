import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import fc from "fast-check";
import {
  base64Of,
  bytesOfBase64,
  bytesOfHex,
  decodeBase64,
  getOrInsert,
  hexOf,
} from "../../src/wire/built_ins.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import { encodeValue } from "../../src/wire/values/encode.ts";

const conversions = { base64Of, bytesOfBase64, bytesOfHex, hexOf };

/** The functions as on Node 22, which lacks the built-in ones. */
const onNode22 = () => importedWithout([Uint8Array.prototype, "toHex"]);

for (
  const [version, load] of [
    ["here", () => Promise.resolve(conversions)],
    ["on Node 22", onNode22],
  ] as const
) {
  Deno.test(`${version}, conversions give the same as Buffer`, async () => {
    const own = await load();
    fc.assert(fc.property(fc.uint8Array(), (bytes) => {
      const buffer = Buffer.from(bytes);
      const copy = Uint8Array.from(bytes);
      assert.equal(own.hexOf(bytes), buffer.toString("hex"));
      assert.equal(own.base64Of(bytes), buffer.toString("base64"));
      assert.deepEqual(own.bytesOfHex(own.hexOf(bytes)), copy);
      assert.deepEqual(own.bytesOfBase64(own.base64Of(bytes)), copy);
    }));
  });

  Deno.test(`${version}, conversions refuse the same texts`, async () => {
    const own = await load();
    for (const text of ["0", "0g", " 00", "0x00"]) {
      assert.throws(() => own.bytesOfHex(text), SyntaxError, text);
    }
    for (const text of ["a", "ab=", "a_==", "====", "é", "YR==", "AQIŁ"]) {
      assert.throws(() => own.bytesOfBase64(text), text);
    }
    const forms = ["YQ==", "YQ", " Y Q\n"];
    for (const text of forms) {
      assert.deepEqual(own.bytesOfBase64(text), Uint8Array.of(0x61), text);
    }
  });
}

Deno.test("only canonical base64 is decoded", () => {
  const unit = fc.constantFrom(..."AQZaz09+/=-_ \n\0éŁ");
  const canonical =
    /^(?:[A-Za-z\d+/]{4})*(?:[A-Za-z\d+/][AQgw]==|[A-Za-z\d+/]{2}[AEIMQUYcgkosw048]=)?$/;
  fc.assert(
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

/** Imports the module again while the runtime lacks some properties. */
async function importedWithout(
  ...missing: readonly (readonly [object, string])[]
): Promise<typeof conversions> {
  const removed = missing.map(([owner, name]) => {
    const property = Object.getOwnPropertyDescriptor(owner, name)!;
    Reflect.deleteProperty(owner, name);
    return () => Object.defineProperty(owner, name, property);
  });
  try {
    const url = new URL("../../src/wire/built_ins.ts", import.meta.url);
    return await import(`${url}?node22`);
  } finally {
    for (const restore of removed) restore();
  }
}
