import assert from "node:assert/strict";
import { groupAppends } from "./grouped.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import type { Append } from "../../src/ports/store.ts";
import { appendOf } from "./append_of.ts";

/** A store that records its groups and refuses outdated appends. It fails for actors whose key is `bad`. */
class Recorder {
  readonly groups: string[][] = [];

  async append(batch: readonly Append[]): Promise<readonly boolean[]> {
    this.groups.push(batch.map(({ id, seq }) => `${id} ${seq}`));
    await Promise.resolve();
    if (batch.some(({ id }) => id === "order/bad")) {
      throw new Error("disk full");
    }
    return batch.map(({ seq }) => seq < 9);
  }
}

const limits = { appendsMax: 3, stateLengthMax: 100 };

Deno.test("appends that wait at the same time share a transaction", async () => {
  const store = new Recorder();
  const append = groupAppends(store, limits);
  const results = await Promise.all([
    append(appendOf("order/a")),
    append(appendOf("order/b", { seq: 9 })),
    append(appendOf("order/c")),
    append(appendOf("order/d")),
  ]);
  assert.deepEqual(results, [true, false, true, true]);
  assert.deepEqual(store.groups, [
    ["order/a 0", "order/b 9", "order/c 0"],
    ["order/d 0"],
  ]);
});

Deno.test("a transaction has one append per actor, and large states have their own", async () => {
  const store = new Recorder();
  const append = groupAppends(store, limits);
  await Promise.all([
    append(appendOf("order/a")),
    append(appendOf("order/a", { seq: 1 })),
    append(appendOf("order/b", { state: "x".repeat(200) })),
    append(appendOf("order/c")),
  ]);
  assert.deepEqual(store.groups, [
    ["order/a 0"],
    ["order/a 1"],
    ["order/b 0"],
    ["order/c 0"],
  ]);
});

Deno.test("an append that fails its transaction fails alone", async () => {
  const append = groupAppends(new Recorder(), limits);
  const first = [append(appendOf("order/a")), append(appendOf("order/bad"))];
  const error = { message: "disk full" };
  await assert.rejects(first[1]!, error);
  assert.equal(await first[0], true);
  assert.equal(await append(appendOf("order/a")), true);
});

Deno.test("text that a database can't store is refused before it fails a group", async () => {
  const store = new Recorder();
  const append = groupAppends(store, limits);
  for (const id of ["order/\0", "order/\ud800", "order"]) {
    await assert.rejects(append(appendOf(id)), /Cannot store/);
  }
  assert.deepEqual(store.groups, []);
});

Deno.test("groups on connections that hang hold up others only briefly, and their number is limited", async () => {
  const clock = new VirtualClock();
  let groups = 0;
  const append = groupAppends(
    {
      appendsOverlap: true,
      append: ([first]) => {
        groups++;
        return first!.id === "order/hangs"
          ? new Promise(() => {})
          : Promise.resolve([true]);
      },
    },
    limits,
    clock,
  );
  void append(appendOf("order/hangs"));
  await clock.advanceAsync(1);
  const startMs = clock.nowMs();
  assert.equal(await clock.settle(append(appendOf("order/b"))), true);
  assert.equal(clock.nowMs() - startMs, 250);
  for (let n = 0; n < 10; n++) void append(appendOf("order/hangs"));
  await clock.advanceAsync(10_000);
  assert.equal(groups, 1 + 4);
});
