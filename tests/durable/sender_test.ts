import assert from "node:assert/strict";
import type { Router } from "../../src/durable/caller/router.ts";
import { type Delivery, Sender } from "../../src/durable/caller/sender.ts";
import type { Batch, Reply } from "../../src/durable/format/message.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

/** A sender whose attempts the test answers by hand. */
function setUp() {
  const clock = new VirtualClock(), log: string[] = [];
  const attempts: (Batch & Reply)[] = [];
  const accept = (batch: Batch, reply: Reply) =>
    attempts.push({ ...batch, ...reply });
  const router = { entryOf: () => "a", hostAt: () => ({ accept }) };
  const sender = new Sender(clock, router as unknown as Router);
  const send = (n: number, more?: Partial<Delivery>) =>
    sender.send({
      from: "caller",
      to: "m/1",
      message: { n, event: { type: "add" }, isRequest: false },
      timeoutMs: 60_000,
      done: (outcome) => log.push(`${n} ${Object(outcome).type ?? outcome}`),
      ...more,
    });
  return { clock, log, attempts, send };
}

Deno.test("a late answer to an attempt that was given up starts no second batch beside the current one", async () => {
  const { clock, log, attempts, send } = setUp();
  send(1);
  await clock.advanceAsync(6_000);
  send(2);
  attempts[0]!.resolve([{ type: "done" }]);
  await clock.advanceAsync(100);
  assert.deepEqual([attempts.length, log], [2, []]);
  attempts[1]!.resolve([{ type: "done" }]);
  await clock.advanceAsync(100);
  assert.deepEqual([attempts.length, log], [3, ["1 done"]]);
});

Deno.test("only an attempt that follows an unanswered one is marked as repeated", async () => {
  const { clock, attempts, send } = setUp();
  send(1);
  await clock.advanceAsync(6_000);
  send(2);
  attempts[1]!.resolve([{ type: "done" }]);
  await clock.advanceAsync(100);
  assert.deepEqual(
    attempts.map(({ messages, isRepeated }) => [messages[0]!.n, isRepeated]),
    [[1, undefined], [1, true], [2, undefined]],
  );
});

Deno.test("outboxes have slots of their own, in which senders take turns", async () => {
  const { clock, attempts, send } = setUp();
  for (let n = 0; n < 500; n++) {
    send(n, { from: "big/1", to: `child/${n}`, timeoutMs: Infinity });
  }
  send(1, { from: "small/1", timeoutMs: Infinity });
  send(1);
  await clock.advanceAsync(1);
  assert.deepEqual([attempts.length, attempts[256]!.from], [257, "caller"]);
  for (const { resolve } of attempts.slice(0, 3)) resolve([{ type: "done" }]);
  await clock.advanceAsync(1);
  assert.deepEqual(attempts.slice(257).map(({ from }) => from), [
    "big/1",
    "small/1",
    "big/1",
  ]);
});
