import assert from "node:assert/strict";
import { setup } from "xstate";
import {
  noBrowser as ignore,
  openBrowser,
} from "../support/browser/browser.ts";
import { reader, startInspectedNode } from "../support/browser/nodes.ts";
import {
  chartOf,
  confirm,
  panelOf,
  rowOf,
  selectActor,
  waitForNotification,
  waitForState,
} from "../support/browser/page.ts";
import { logIn } from "../support/browser/login.ts";
import { takingTurns } from "../support/soak.ts";

const browser = openBrowser();

const door = setup({
  actions: {
    breakDown: () => {
      const rust = new Error("the hinge is rusty");
      throw new Error("the door fell off", { cause: rust });
    },
  },
}).createMachine({
  id: "door",
  initial: "closed",
  states: {
    closed: { on: { push: "open" } },
    open: { on: { push: "closed" } },
  },
  on: { kick: { actions: "breakDown" } },
});

/** The gate has the read access, and one of these causes of a restart. */
const inTurn = takingTurns("browser supervision", 3);

Deno.test(inTurn({
  name: "a crashed actor is marked, with the error and its cause",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.erlang.spawn("door", door);
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    await selectActor(page, "actors/door");
    actor.send({ type: "push" });
    await waitForState(page, "actors/door", "open");

    actor.send({ type: "kick" });
    await rowOf(page, "actors/door").filter({
      hasText: /^door, machine, closed, has crashed, restarted 1 time/,
    }).waitFor();
    const events = panelOf(page).getByRole("region", { name: "Events" });
    await events.getByText("the door fell off").first().waitFor();
    await visit.screenshot("crash");
  },
}));

Deno.test(inTurn({
  name: "with allow_chaos, the superuser can crash an actor, which restarts",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode({ allow_chaos: true });
    const actor = shown.node.erlang.spawn("door", door);
    actor.send({ type: "push" });
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    await selectActor(page, "actors/door");
    await confirm(page, "Crash");
    await waitForNotification(page, "actors/door crashed.");
    const events = panelOf(page).getByRole("region", { name: "Events" });
    await events.getByText("A viewer of the inspector crashed actors/door")
      .first().waitFor();
    await waitForState(page, "actors/door", "closed");
    const crashes = shown.events.filter(({ type }) => type === "actor_crashed");
    assert.equal(crashes.length, 1);
  },
}));

Deno.test(inTurn({
  name: "the superuser can restart an actor after a confirmation",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode();
    const actor = shown.node.erlang.spawn("door", door);
    actor.send({ type: "push" });
    await using visit = await browser.visit(shown.loginAddress);
    const { page } = visit;
    const chart = chartOf(page);
    shown.node.erlang.spawn("gate", door);
    await selectActor(page, "actors/door");
    await selectActor(page, "actors/gate");
    await chart.getByRole("button", { name: "Restart" }).click();
    await page.getByRole("dialog").getByText("actors/gate").waitFor();
    await page.goBack();
    await page.locator(".actor-head h2", { hasText: "door" }).waitFor();
    assert.equal(
      await page.getByRole("dialog").count(),
      0,
      "the question was about the gate",
    );

    assert.equal(await chart.getByRole("button", { name: "Crash" }).count(), 0);
    await chart.getByRole("button", { name: "Restart" }).click();
    await page.getByRole("dialog").waitFor();
    await visit.screenshot("confirmation");
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "hidden" });
    assert.match((await rowOf(page, "actors/door").textContent())!, /open/);

    await confirm(page, "Restart");
    await waitForNotification(page, "actors/door restarted.");
    await waitForState(page, "actors/door", "closed");
    assert.doesNotMatch(
      (await rowOf(page, "actors/door").textContent())!,
      /has crashed/,
    );
  },
}));

Deno.test({
  name: "a user with read access sees no actions, and can't send events",
  ignore,
  fn: async () => {
    await using shown = await startInspectedNode({ allow_chaos: true });
    shown.node.erlang.spawn("door", door);
    await using visit = await browser.visit(shown.address, {
      expectedErrors: /status of 401/,
    });
    await logIn(visit.page, reader);
    await selectActor(visit.page, "actors/door");
    const next = panelOf(visit.page).getByRole("region", { name: "Next" });
    await next.getByText("kick").first().waitFor();
    assert.equal(await next.getByRole("button").count(), 0);
    for (const name of ["Restart", "Crash", "Debug output"]) {
      assert.equal(
        await chartOf(visit.page).getByRole("button", { name }).count(),
        0,
        name,
      );
    }
  },
});
