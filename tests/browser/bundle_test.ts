/**
 * The size of the client in a page's bundle.
 *
 * @module
 */
import assert from "node:assert/strict";
import { gzipSync } from "node:zlib";

/** The compressed bytes of a bundle that uses these exports. */
async function bytesOf(names: string): Promise<number> {
  await using made = new AsyncDisposableStack();
  const entry = made.adopt(
    await Deno.makeTempFile({ suffix: ".ts" }),
    Deno.remove,
  );
  await Deno.writeTextFile(
    entry,
    `export { ${names} } from "${import.meta.resolve("rookery/client")}";`,
  );
  const { success, stdout } = await new Deno.Command(Deno.execPath(), {
    args: ["bundle", "--quiet", "--minify", "--platform=browser", entry],
    stderr: "inherit",
  }).output();
  assert.ok(success);
  assert.doesNotMatch(new TextDecoder().decode(stdout), /\bimport\b|node:/);
  return gzipSync(stdout).length;
}

Deno.test("the client takes less than 17.1 kB compressed, optimistic adds less than 1.3 kB, and neither imports anything", async () => {
  const plain = await bytesOf("connect");
  assert.ok(plain < 17_100, `${plain} bytes`);
  const added = await bytesOf("connect, optimistic") - plain;
  assert.ok(added > 500 && added < 1_300, `${added} bytes more`);
});
