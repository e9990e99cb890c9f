import assert from "node:assert/strict";
import { publishedReadme } from "../../.ci/release.ts";
import { root } from "./source.ts";

Deno.test("a release replaces the README's installation from git", () => {
  const readme = Deno.readTextFileSync(new URL("README.md", root));
  const published = publishedReadme(readme);
  assert.match(published, /^npm install rookery xstate$/m);
  assert.doesNotMatch(published, /\bURL\b|no release yet/);
  // The programs and the sections after them stay.
  const headings = (text: string) => text.match(/^(?:#|```ts).*$/gm);
  assert.deepEqual(headings(published), headings(readme));
  assert.equal(publishedReadme(published), published);
});
