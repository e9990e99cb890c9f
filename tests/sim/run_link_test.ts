import assert from "node:assert/strict";
import { runOfText, textOfRun } from "../../src/sim/run_link.ts";

Deno.test("a link contains a whole run", () => {
  const run = {
    seed: 7,
    scenario: "shop",
    speed: 3,
    steps: [
      { atMs: 6_200, what: "kill", to: "west" },
      { atMs: 9_000, what: "heal" },
    ],
  };
  const text = "seed=7&scenario=shop&speed=3&steps=6200.kill.west,9000.heal";
  assert.equal(textOfRun(run), text);
  assert.deepEqual(runOfText(`#${text}`), run);
});

Deno.test("a link that someone has changed never throws", () => {
  for (const text of ["", "#", "seed=", "seed=x", "seed=-1", "steps=1.kill"]) {
    assert.equal(runOfText(text), undefined, text);
  }
  assert.deepEqual(
    runOfText("seed=1&speed=-3&steps=,x.kill,5,7.,9.kill,2.cut"),
    {
      seed: 1,
      steps: [{ atMs: 2, what: "cut" }, { atMs: 9, what: "kill" }],
    },
  );
});
