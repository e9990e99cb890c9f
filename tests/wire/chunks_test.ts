import assert from "node:assert/strict";
import * as fc from "fast-check";
import {
  checksumOf,
  heldOf,
  isHave,
  PIECE_CHARS,
  piecesOf,
  slicesOf,
  textOf,
} from "../../src/wire/chunks.ts";

const notes = Array.from({ length: 5_000 }, (_, id) => ({ id, text: "🐦" }));
const board = JSON.stringify(notes);

Deno.test("an edited text arrives whole, and costs a few chunks", async () => {
  const edits = fc.tuple(fc.nat(4_999), fc.nat(50), fc.string(), fc.nat());
  await fc.assert(
    fc.property(edits, ([at, gone, text, salt]) => {
      const after = JSON.stringify(notes.toSpliced(at, gone, { id: -1, text }));
      const held = heldOf([board], salt, 512);
      const { chunks, sum } = piecesOf(after, held.have);
      assert(chunks.map((piece) => textOf(piece, held)).join("") === after);
      assert.equal(sum, checksumOf(salt, after));
      assert.notEqual(sum, checksumOf(salt, board));
      assert(JSON.stringify(chunks).length < 6_000);
    }),
    { seed: 1, numRuns: 40 },
  );
});

Deno.test("an unchanged text is one range, also if its chunks are all alike", () => {
  for (const text of [board, "x".repeat(100_000), "short"]) {
    const { have, chunks } = heldOf([text], 7, 256);
    assert.deepEqual(piecesOf(text, have).chunks, [[0, chunks.length]]);
  }
});

Deno.test("no cut splits a surrogate pair", () => {
  const text = `a${"🐦".repeat(20_000)}`;
  for (const all of [slicesOf(text), heldOf([text], 1, 256).chunks]) {
    assert(all.join("") === text);
    assert(all.every((one) => one.isWellFormed() && one.length <= PIECE_CHARS));
  }
});

Deno.test("hashes that match nothing get the whole text, and tiny chunks are refused", () => {
  assert.deepEqual(piecesOf("text", [1, 2 ** 53 - 1, "?"]), {
    chunks: ["text"],
  });
  const given = [
    [1, 256, ""],
    [1, 255, ""],
    [0.5, 256, ""],
    [1, 256, 1],
    "abc",
  ];
  assert.deepEqual(given.map(isHave), [true, false, false, false, false]);
});

Deno.test("cuts and hashes stay as clients of revision 4 compute them", () => {
  assert.deepEqual(heldOf([board], 7, 32_768).have, [7, 32768, "uerahcb"]);
});
