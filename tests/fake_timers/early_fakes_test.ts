import assert from "node:assert/strict";

Deno.test("stop() returns under fakes that were installed before the import", async () => {
  const program = `${import.meta.dirname}/early_fakes_program.ts`;
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "-qA", "--no-check", program],
    signal: AbortSignal.timeout(120_000),
  }).output();
  const decoder = new TextDecoder();
  assert.equal(decoder.decode(stdout), "stopped\n", decoder.decode(stderr));
});
