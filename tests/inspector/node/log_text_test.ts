import assert from "node:assert/strict";
import type { LogRange } from "../../../src/api/durable_logs.ts";
import { textCharsMax, textOf } from "../../../src/inspector/node/log_text.ts";

function textIn(values: readonly unknown[]) {
  const entries = values.map((value, at) => ({ n: at + 7, value }));
  return textOf({
    part: ({ before = Infinity, last }: LogRange) =>
      Promise.resolve({
        entries: entries.filter(({ n }) => n < before).slice(-last!),
        first: 7,
        last: values.length + 6,
      }),
  });
}

Deno.test("pieces of text are joined, as strings and as fields, however many reads that takes", async () => {
  for (const length of [1, 500, 501, 3_000]) {
    const words = Array.from({ length }, (_, n) => `${n} `);
    assert.deepEqual(await textIn(words), { text: words.join("") });
  }
  const parts = [
    { type: "start" },
    { after: 1, text: "Hel" },
    { delta: "lo" },
    null,
  ];
  assert.deepEqual(await textIn(parts), { text: "Hello" });
});

Deno.test("a log without text is no text, and of a long text only the end is read", async () => {
  assert.equal(await textIn([]), undefined);
  assert.equal(await textIn([{ percent: 1 }, 2, { text: 3 }]), undefined);
  const long = "b".repeat(textCharsMax);
  assert.deepEqual(await textIn(["a", long]), { text: long, isCut: true });
  assert.deepEqual(await textIn([long]), { text: long });
  assert.equal((await textIn(Array(20_000).fill("a")))?.isCut, true);
});
