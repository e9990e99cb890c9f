import assert from "node:assert/strict";
import { publishedStart } from "../../.ci/publication.ts";
import { root } from "./source.ts";

const read = (path: string) => Deno.readTextFileSync(new URL(path, root));

Deno.test("a release replaces the installation from git", () => {
  const start = read("docs/start.md");
  const published = publishedStart(start);
  assert.match(published, /^npm install rookery xstate /m);
  assert.match(published, /^bun add rookery xstate$/m);
  assert.match(published, /`deno add jsr:@rookery\/rookery npm:xstate`/);
  assert.doesNotMatch(
    published + read("README.md"),
    /git\+URL|no release yet|tarball/,
  );
  // The programs and the sections after them stay.
  const headings = (text: string) => text.match(/^(?:#|```ts).*$/gm);
  assert.deepEqual(headings(published), headings(start));
  assert.equal(publishedStart(published), published);
});
