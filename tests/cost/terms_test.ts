/**
 * What makes Erlang terms cheap. tests/bench/wire_bench.ts measures them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { decodeTerm, encodeTerm, toTerm } from "../../src/wire/etf/mod.ts";

Deno.test("1,000 small byte strings need only a few allocations", () => {
  const term = toTerm(Array.from({ length: 1_000 }, (_, id) => `SKU-${id}`));
  const decoded = decodeTerm(encodeTerm(term));
  assert(decoded.ok);
  for (const strings of [term, decoded.value] as Uint8Array[][]) {
    assert(strings.every((string) => string instanceof Uint8Array));
    const { size } = new Set(strings.map(({ buffer }) => buffer));
    assert(size <= 2, `${size} allocations`);
  }
});
