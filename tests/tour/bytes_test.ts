import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { Buffer as shim } from "../../docs/tour/page/shims/buffer.ts";

Deno.test("the tour's Buffer converts base64 and latin1 as Node's does", () => {
  const { buffer } = Uint8Array.of(9, 1, 2, 200, 255, 9);
  for (const encoding of ["base64", "latin1"] as const) {
    const text = Buffer.from(buffer, 1, 4).toString(encoding);
    const textOf = (bytes: object): string =>
      (bytes as Buffer).toString(encoding);
    assert.equal(textOf(shim.from(buffer, 1, 4)), text);
    if (encoding === "latin1") continue;
    assert.deepEqual([...shim.from(text, encoding)], [1, 2, 200, 255]);
    assert.equal(textOf(shim.from(text, encoding)), text);
  }
});
