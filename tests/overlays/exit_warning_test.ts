import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";

Deno.test("a real process writes the warning of its exit once, and keeps its exit code", async () => {
  const program = fileURLToPath(new URL("exiting_program.ts", import.meta.url));
  const args = ["run", "--allow-net", "--no-check", program];
  const { code, stderr } = await new Deno.Command(Deno.execPath(), { args })
    .output();
  const log = new TextDecoder().decode(stderr);
  assert.deepEqual(
    [code, log.match(/overlay shop, stopped: /g)?.length],
    [7, 1],
    log,
  );
});
