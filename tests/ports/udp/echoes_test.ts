import assert from "node:assert/strict";
import { Echoes } from "../../../src/ports/udp/echoes.ts";

Deno.test("only the very bytes that were sent are an echo, and only once", () => {
  const echoes = new Echoes();
  echoes.expect(Uint8Array.of(1, 2, 3, 4));
  const received = [[], [9, 2, 3, 4], [2, 3, 4], [1, 2, 3, 4], [1, 2, 3, 4]];
  assert.deepEqual(
    received.map((bytes) => echoes.take(Uint8Array.from(bytes))),
    [false, false, false, true, false],
  );
});

Deno.test("echoes that never come are forgotten", () => {
  const echoes = new Echoes();
  const bytesOf = (n: number) => Uint8Array.of(0, n >> 8, n);
  for (let n = 0; n < 2_000; n++) echoes.expect(bytesOf(n));
  assert.deepEqual([0, 1_999].map((n) => echoes.take(bytesOf(n))), [
    false,
    true,
  ]);
});
