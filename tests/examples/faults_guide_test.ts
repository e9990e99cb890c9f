import assert from "node:assert/strict";
import { failureOf, outputOf } from "../explore/shop.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const read = (path: string) =>
  Deno.readTextFileSync(new URL(`../../${path}`, import.meta.url));
const guide = read("docs/guides/testing.md");
const code = /```ts ignore\n([^]*?)^Deno\.test/m.exec(guide)![1]!;

async function testIn(code: string) {
  const source = encodeURIComponent(`${code}export default chargesOnce;`);
  return (await import(`data:text/typescript,${source}`)).default;
}

/** The lines of the story in a page, without their times. */
function storyIn(text: string) {
  const [story] = /^Failed after[^]*?^Replay.*/m.exec(text)!;
  return story.split("\n").map((line) => line.replace(/^ +[\d.]+/, ""));
}

Deno.test("the guide's test fails with the story that the guide shows", async () => {
  const story = storyIn(await failureOf(await testIn(code), {}));
  assert.deepEqual(storyIn(guide), story);
});

Deno.test("the guide's fix passes, also with the story's replay", async () => {
  const fixed = await testIn(code.replace(', onError: "waiting"', ""));
  const replay = /replay: "(.*)"/.exec(guide)![1];
  assert.match(
    await outputOf(fixed, { replay, runs: isFullRun ? 200 : 5 }),
    /The replay passed/,
  );
});
