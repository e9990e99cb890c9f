/**
 * A program sends one event to each of many keys, as for a message to all users.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { WINDOW } from "../../../src/keyed/key_queue.ts";
import { connecting } from "../../support/sim_distribution.ts";
import { hang, intercepted } from "../../support/store_link.ts";
import { add, keysUpTo, room, saved, SavingNodes } from "./nodes.ts";

/** Starts a host whose loads each wait for `before`, and returns a node that hosts nothing. */
async function callerOf(
  all: SavingNodes,
  before: (id: string) => Promise<unknown>,
): Promise<any> {
  const store = intercepted(
    all.store,
    (call, method, [id]) =>
      method === "load" ? before(id as string).then(call) : call(),
  );
  const host = await all.start({ ...connecting(), durable: { store } });
  host.host("room", room, saved);
  const caller = await all.withStore();
  await all.pass(3_000);
  return caller;
}

Deno.test("events for many keys don't time out while a slow store loads one after the other", async () => {
  await using all = new SavingNodes();
  const { clock } = all.sim, keys = keysUpTo(100);
  let freeMs = 0;
  const caller = await callerOf(all, () => {
    freeMs = Math.max(freeMs, clock.nowMs()) + 250;
    return new Promise<void>((end) =>
      clock.setTimeout(end, freeMs - clock.nowMs())
    );
  });
  for (const key of keys) assert(caller.actor("room", key).send(add));
  await all.pass(60_000);
  assert.deepEqual(all.seen("message_dropped"), []);
  for (const key of keys) assert(await all.storedOf(key), key);
});

Deno.test("an event for a stuck key times out while other keys take theirs", async () => {
  await using all = new SavingNodes();
  const caller = await callerOf(
    all,
    (id) => id === "room/stuck" ? hang() : Promise.resolve(),
  );
  await all.ask(caller, "1", add);
  caller.actor("room", "stuck").send(add);
  for (let second = 0; second < 12; second++) {
    caller.actor("room", "1").send(add);
    await all.pass(1_000);
  }
  assert.deepEqual(
    all.seen("message_dropped").map(({ to, reason }) => [to, reason]),
    [["room/stuck", "timeout"]],
  );
});

Deno.test("send asks for a pause once many keys are waiting, and the reports count each dropped event", async () => {
  await using all = new SavingNodes();
  const caller = await callerOf(all, hang);
  const answers = keysUpTo(WINDOW).map((key) =>
    caller.actor("room", key).send(add)
  );
  assert.equal(answers.indexOf(false), WINDOW - 1);
  await all.pass(13_000);
  const reports = all.seen("message_dropped");
  assert.equal(reports.reduce((sum, { count }) => sum + count, 0), WINDOW);
  assert.equal(reports.at(-1)!.to, "room/*");
  assert(caller.actor("room", "1").send(add));
});
