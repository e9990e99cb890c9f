import assert from "node:assert/strict";
import { type Waiter, waitersOf } from "../../src/xstate/postpone/counts.ts";
import type { PostponedEvents } from "../../src/xstate/postpone/queue.ts";
import { Stalls } from "../../src/problems/detectors/stalls.ts";

/** The queue of a durable actor, with an event for each of these times. */
function queueOf(id: string, ...times: number[]): PostponedEvents {
  const root = { id };
  const all = times.map((sinceMs) => (
    { event: { type: "buy" }, sinceMs, machine: root }
  ));
  return { root, size: all.length, all: () => all } as never;
}

Deno.test("a look reads at most 32 rows, in turns, and none of an actor that was just seen", async () => {
  let nowMs = 0;
  const stalls = new Stalls(() => nowMs, () => {});
  const look = async (atMs: number): Promise<string[]> => {
    const read: string[] = [];
    nowMs = atMs;
    stalls.confirm((id) => {
      read.push(id);
      return Promise.resolve([{ type: "buy", sinceMs: 0 }]);
    });
    await Promise.resolve();
    return read;
  };
  for (let key = 0; key < 40; key++) stalls.note(queueOf(`shop/${key}`, 0));
  assert.deepEqual(await look(0), []);
  assert.equal((await look(30_000)).length, 32);
  assert.deepEqual(await look(35_000), []);
  assert.equal((await look(60_000))[0], "shop/32");
});

Deno.test("a slow read doesn't undo what the node has learnt meanwhile", async () => {
  let nowMs = 0;
  const stalls = new Stalls(() => nowMs, () => {});
  const row = Promise.withResolvers<Waiter[]>();
  stalls.note(queueOf("shop/1", 0));
  assert.equal(stalls.list().length, 1);
  nowMs = 30_000;
  stalls.confirm(() => row.promise);
  stalls.note(queueOf("shop/1"));
  row.resolve([{ type: "buy", sinceMs: 0 }]);
  await row.promise;
  // So the node needs no further timer.
  assert(stalls.isEmpty);
});

Deno.test("a child machine counts its own events, but not those of its parent", () => {
  const root = { id: "shop" }, till = { id: "till", _parent: root };
  const all = [root, till].map((machine) => (
    { event: { type: machine.id }, sinceMs: 0, machine }
  ));
  assert.deepEqual(waitersOf({ root, all: () => all } as never, till), [
    { type: "till", sinceMs: 0 },
  ]);
});
