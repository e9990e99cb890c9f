import assert from "node:assert/strict";
import { fromCallback } from "xstate";
import type { ByKey, Reply } from "rookery";
import { pair } from "../../support/typed_pair.ts";

type Work = { type: "work"; reply: Reply<string> };

Deno.test("the error of a repeated request gives its time in whole milliseconds", async () => {
  await using nodes = await pair<{ slow: Work; jobs: Work }>();
  const { a, b, pass, failure } = nodes;
  const silent = fromCallback<Work>(() => {});
  b.spawn("slow", silent, { groups: ["jobs"] });
  await pass(100);
  const asked = a.group("jobs").ask(
    { type: "work" },
    { retries: 1, timeoutMs: 3_000.25 },
  );
  asked.catch(() => {});
  await pass(100);
  a.spawn("slow", silent, { groups: ["jobs"] });
  await b.stop();
  assert.match((await failure(asked)).message, /within \d+ ms/);
});

Deno.test("errors round a time limit, since that of a wait is what remains of another", async () => {
  await using nodes = await pair<
    { slow: Work; nobody: Work; order: ByKey<Work> }
  >();
  const { a, b, failure } = nodes;
  b.spawn("slow", fromCallback<Work>(() => {}));
  for (
    const actor of [a.actor("slow"), a.actor("nobody"), a.actor("order", "1")]
  ) {
    const asked = actor.ask({ type: "work" }, { timeoutMs: 552.307 });
    assert.match((await failure(asked)).message, / 552 ms/);
  }
});
