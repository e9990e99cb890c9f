import assert from "node:assert/strict";

const program = `
  import { problemsOf, startNode } from "rookery";
  import { fromTransition } from "xstate";
  const node = await startNode({ topologies: {} });
  const broken = node.spawn("broken", fromTransition((it) => it.price, null));
  await broken.ask({ type: "add" }, { timeoutMs: 100 }).catch(() => {});
  console.log((await problemsOf(node))[0].kind);
`;

Deno.test("a problem doesn't keep a script from ending", async () => {
  const { success, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["eval", program],
    cwd: new URL("../../", import.meta.url),
    signal: AbortSignal.timeout(120_000),
  }).output();
  assert.equal(new TextDecoder().decode(stdout).trim(), "code_failed");
  assert(success);
});
