import assert from "node:assert/strict";
import {
  answerTo,
  SilentMembers,
} from "../../../../src/protocol/overlay/streams/silent_members.ts";
import type { FlushFrame } from "../../../../src/wire/gossiperl/frames.ts";
import { frameBytes } from "../../../../src/wire/gossiperl/trailer.ts";

/** A client that has had one hint. */
function hinted() {
  const sent: FlushFrame[] = [];
  const client = new SilentMembers((number, after) =>
    sent.push({ kind: "flush", to: 1, number, after })
  );
  client.hint();
  /** Answers each question twice, and returns their number. */
  function answer(names: readonly string[]): number {
    client.run(0);
    const answers = sent.splice(0).map((frame) => answerTo(frame, 2, names));
    for (const frame of [...answers, ...answers]) {
      assert(frameBytes(frame) < 8_000);
      client.receive(frame);
    }
    return answers.length;
  }
  return { client, sent, answer };
}

Deno.test("flushes share a question, and need none after an empty answer", async () => {
  const { client, answer } = hinted();
  for (const [names, questions] of [[["a"], 1], [[], 1], [[], 0]] as const) {
    const asked = Promise.all([client.ask(), client.ask()]);
    assert.equal(answer(names), questions);
    assert.deepEqual(await asked, [names, names]);
  }
});

Deno.test("an empty answer doesn't cover a hint that followed its question", async () => {
  const { client, answer } = hinted();
  client.ask();
  client.hint();
  answer([]);
  const asked = client.ask();
  answer(["a"]);
  assert.deepEqual(await asked, ["a"]);
});

Deno.test("a thousand silent members are named once each", async () => {
  const { client, answer } = hinted(), asked = client.ask();
  const names = Array.from({ length: 1_000 }, (_, n) => `${n}`.padEnd(50, "é"));
  for (let page = 0; page < 30; page++) answer([...names, ...names]);
  assert.deepEqual(await asked, names.toSorted());
});

Deno.test("a question is repeated for two seconds", async () => {
  const { client, sent } = hinted(), asked = client.ask();
  for (let nowMs = 0; nowMs <= 2_000; nowMs += 50) client.run(nowMs);
  assert.deepEqual([sent.length, client.run(2_000)], [20, Infinity]);
  assert.equal(await asked, undefined);
});
