import assert from "node:assert/strict";
import { textLines } from "../cli/text_lines.ts";
import { freePort } from "../support/free_port.ts";

Deno.test("warnings go to standard error, unless the program listens to events", async () => {
  const { href } = new URL("../../mod.ts", import.meta.url);
  for (const onEvent of ["undefined", "() => {}"]) {
    const program = `
      import { startNode } from ${JSON.stringify(href)};
      await using node = await startNode({
        name: "a@127.0.0.1",
        topologies: {},
        distribution: { cookie: "c", address: "127.0.0.1", epmd_port: ${freePort()} },
      }, undefined, ${onEvent});
      await node.connect("b@127.0.0.1").catch(() => {});`;
    const child = new Deno.Command(Deno.execPath(), {
      args: ["run", "--quiet", "--no-prompt", "--allow-net", "-"],
      cwd: new URL("../../", import.meta.url),
      stdin: "piped",
      stdout: "null",
      stderr: "piped",
    }).spawn();
    await ReadableStream.from([program]).pipeThrough(new TextEncoderStream())
      .pipeTo(child.stdin);
    const lines = await Array.fromAsync(textLines(child.stderr));
    assert.equal((await child.status).code, 0, lines.join("\n"));
    assert.equal(lines.length, onEvent === "undefined" ? 1 : 0);
    if (lines.length > 0) {
      assert.match(lines[0]!, /^rookery: node b@127.0.0.1: /);
    }
  }
});
