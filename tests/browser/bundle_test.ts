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

Deno.test("the client takes less than 24.8 kB compressed, leaves optimistic out unless it is used, and imports nothing", async () => {
  const plain = await bytesOf("connect");
  const whole = await bytesOf("connect, optimistic, prerendered");
  assert.ok(whole < 24_800, `${whole} bytes`);
  assert.ok(plain < whole - 1_000, `${plain} of ${whole} bytes`);
});

Deno.test("a machine gets postpone and reply from the client for less than 1 kB, and other pages don't pay for them", async () => {
  const both = await bytesOf("postpone, reply");
  assert.ok(both < 1_000, `${both} bytes`);
  const plain = await bytesOf("connect");
  const added = await bytesOf("connect, postpone, reply") - plain;
  assert.ok(added > both / 2 && added < 1_000, `${added} bytes`);
});
