import assert from "node:assert/strict";
import { documents } from "./documents.ts";
import { root } from "./source.ts";

const all = documents();

Deno.test("docs/reference/api.md lists what rookery exports", async () => {
  const deprecated = await exportsOf("src/compat/exports.ts");
  const names = (await exportsOf("mod.ts")).filter((name) =>
    !deprecated.includes(name)
  );

  const { text } = all.find(({ path }) => path === "docs/reference/api.md")!;
  const [, table = ""] = /^## What `rookery` exports\n([^]*?)\n\n[^|\n]/m
    .exec(text) ?? [];
  const listed = [...table.matchAll(/`(\w+)`/g)].map(([, name]) => name).sort();
  assert.deepEqual(listed, names);
});

async function exportsOf(path: string): Promise<string[]> {
  const { nodes } = JSON.parse((await deno("doc", "--json", path)).stdout);
  const [{ symbols }] = Object.values(nodes) as [
    { readonly symbols: readonly { readonly name: string }[] },
  ];
  return symbols.map(({ name }) => name).sort();
}

/** Runs a command of Deno that must succeed. */
async function deno(...args: string[]) {
  const { success, ...output } = await new Deno.Command(Deno.execPath(), {
    args,
    cwd: root,
    env: { NO_COLOR: "1" },
  }).output();
  const [stdout, stderr] = [output.stdout, output.stderr]
    .map((bytes) => new TextDecoder().decode(bytes)) as [string, string];
  assert(success, stderr);
  return { stdout, stderr };
}
