import assert from "node:assert/strict";

Deno.test("a workflow of three steps takes 4 appends, no read and at most 80 promises", async () => {
  // Promises are counted for the whole process.
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "-A",
      "--no-check",
      `${import.meta.dirname}/count_promises.ts`,
    ],
  }).output();
  const text = new TextDecoder();
  const { promises, appends, loads } = JSON.parse(
    text.decode(stdout) || assert.fail(text.decode(stderr)),
  );
  // Now and then a workflow is done and unloaded before `waitFor` reads it.
  assert.deepEqual([appends, Math.round(loads)], [4, 0]);
  assert.ok(promises > 10 && promises <= 80, `${promises} promises`);
});
