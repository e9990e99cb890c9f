/**
 * Some ordinary shapes of a context can make V8 spend much more time or memory on its copies.
 *
 * @module
 */
import assert from "node:assert/strict";
import { localCopy } from "../../src/wire/values/local_copy.ts";
import { liveMb } from "../support/heap.ts";

Deno.test("numbers as keys don't make V8 discard compiled code again and again", async () => {
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--no-check",
      // With a single thread, the count doesn't depend on the load of the machine.
      "--v8-flags=--trace-deopt,--single-threaded",
      import.meta.resolve("./copies_program.ts"),
    ],
  }).output();
  assert.ok(success, new TextDecoder().decode(stderr));
  const count = new TextDecoder().decode(stdout).split("[bailout").length - 1;
  assert.ok(count < 50, `V8 discarded code ${count} times`);
});

Deno.test("a local copy of rows with many fields takes about as much memory as parsed rows", async () => {
  const fields = Array.from({ length: 30 }, (_, at) => [`column${at}`, at]);
  const text = JSON.stringify(Array(5_000).fill(Object.fromEntries(fields)));
  const before = await liveMb();
  const rows = JSON.parse(text);
  const parsed = await liveMb() - before;
  const copy = localCopy(rows);
  const copied = await liveMb() - before - parsed;
  assert.deepEqual(copy, rows);
  assert.ok(copied < 2 * parsed, `${copied} MB instead of ${parsed}`);
});
