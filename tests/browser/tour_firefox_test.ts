import assert from "node:assert/strict";
import { story } from "../../docs/tour/page/story.ts";
import { noFirefox, openFirefox } from "../support/browser/firefox.ts";
import {
  checkRun,
  nextMoment,
  tourSite,
} from "../support/browser/tour_site.ts";
import { inFullRun } from "../support/sim_scenario.ts";

/** Functions for the page. */
const tools = `
  const until = async (find) => {
    for (;;) {
      const found = find();
      if (found) return found;
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  };
  const press = async (label) => {
    const buttons = () => [...document.querySelectorAll("button")];
    const isMeant = (one) => one.textContent === label &&
      one.getAttribute("aria-disabled") !== "true";
    (await until(() => buttons().find(isMeant))).click();
  };
  const result = async () =>
    (await until(() => document.querySelector(".tour-result svg")))
      .parentElement.textContent;
`;

// In every run, tour_test.ts tells the same story in Chromium.
const test = inFullRun(
  "Firefox tells the story, with the same events as Deno, and continues in a hidden tab",
);

Deno.test({ ...test, ignore: test.ignore || noFirefox }, async () => {
  await using site = await tourSite();
  await using page = await openFirefox(site.url);
  const run = (script: string) =>
    page.evaluate(`(async () => { ${tools} ${script} })()`);
  await run(`await press("Take the tour"); await press("10×");`);
  for (const { acts } of story) {
    for (const { label } of acts) {
      await run(`await press(${JSON.stringify(label)});`);
      assert.notEqual(await run("return await result();"), "");
    }
    await run(
      `await press("${acts === story.at(-1)!.acts ? "Finish" : "Next"}");`,
    );
  }
  const moment = JSON.parse(await page.evaluate(nextMoment));
  assert(moment.steps.length >= 7);
  await checkRun(moment);

  // The machine sleeps for only 4 s.
  await run(`await press("1×");`);
  await run(`await press("Edit"); await press("Run it");`);
  await run(`
    let hasSlept = false;
    new MutationObserver(() => {
      hasSlept ||= document.querySelector(".tour-chart .leaf.active")?.textContent.includes("asleep");
    }).observe(document.body, { subtree: true, childList: true, attributes: true });
    await press("Send yawn");
    await until(() => hasSlept);`);
  assert.deepEqual(page.errors, []);

  await run(`await press("10×");`);
  await page.hide();
  await run("await until(() => document.hidden);");
  const timeMs = async (): Promise<number> =>
    JSON.parse(await page.evaluate(nextMoment)).view.atMs;
  const untilMs = await timeMs() + 10_000;
  for (let views = 0; await timeMs() < untilMs; views++) {
    assert(views < 500, "the cluster stands still in a hidden tab");
  }
});
