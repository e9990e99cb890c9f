/**
 * The short programs that the guides to actors link to. Each runs in one process, and most check their own results.
 *
 * @module
 */
import { filesUnder, root } from "../architecture/source.ts";

const folders = ["docs/examples/actors", "docs/examples/durable"];

for (const path of filesUnder(folders)) {
  Deno.test(`example: ${path} runs`, async () => {
    await import(new URL(path, root).href);
  });
}
