import assert from "node:assert/strict";
import { fromCallback } from "xstate";
import type { Reply } from "rookery";
import { pair } from "../../support/typed_pair.ts";

type Work = { type: "work"; reply: Reply<string> };

Deno.test("the error of a repeated request gives its time in whole milliseconds", async () => {
  await using nodes = await pair<{ slow: Work; jobs: Work }>();
  const { a, b, pass, failure } = nodes;
  const silent = fromCallback<Work>(() => {});
  b.spawn("slow", silent, { groups: ["jobs"] });
  await pass(100);
  const asked = a.group("jobs").ask({ type: "work" }, {
    retries: 1,
    timeoutMs: 3_000.25,
  });
  asked.catch(() => {});
  await pass(100);
  a.spawn("slow", silent, { groups: ["jobs"] });
  await b.stop();
  assert.match((await failure(asked)).message, /within \d+ ms/);
});
