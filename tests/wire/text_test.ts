import assert from "node:assert/strict";
import * as fc from "fast-check";
import { utf8Text } from "../../src/wire/text.ts";

Deno.test("UTF-8 is decoded and refused as by the strict decoder, also with a replacement character or a byte order mark", async () => {
  const strict = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
  const valid = fc.constantFrom(..."aé€😀\uFFFD\uFEFF")
    .map((text) => [...new TextEncoder().encode(text)]);
  const part = fc.oneof(valid, valid, fc.tuple(fc.nat(255)));
  await fc.assert(fc.property(fc.array(part, { maxLength: 4 }), (parts) => {
    const bytes = Uint8Array.from(parts.flat()), text = utf8Text(bytes);
    if (text === undefined) assert.throws(() => strict.decode(bytes));
    else assert.equal(text, strict.decode(bytes));
  }));
});
