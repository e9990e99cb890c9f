import assert from "node:assert/strict";
import { ran } from "../cli/client_world.ts";

Deno.test("durable copy names the file that it can't open, and what to do", async () => {
  const folder = await Deno.makeTempDir();
  const store = `${folder}/a.db`, text = `${folder}/url.txt`;
  const durable = (...words: string[]) =>
    ran(["durable", ...words], () => assert.fail("sent a request"));
  try {
    await Deno.writeTextFile(text, "postgres://localhost/shop\n");
    await Deno.writeTextFile(store, "");
    await durable("migrate", "--store", store);
    for (
      const [from, to, message] of [
        [text, store, /source .*url\.txt: .*@FILE/],
        [store, text, /target .*url\.txt: .*@FILE/],
        [store, `${folder}/no/b.db`, /target .*b\.db: .*may write/],
      ] as const
    ) {
      const { code, err } = await durable("copy", "--from", from, "--to", to);
      assert.equal(code, 3);
      assert.match(err, message);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
