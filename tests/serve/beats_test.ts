/**
 * When the sends of pages go on, and when updates leave.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { EntryFlag } from "../../src/protocol/served.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { numbers, room } from "./room.ts";
import { player } from "./socket_player.ts";
import { randomOf } from "./trial/values.ts";

/** After a quiet time, makes two moves in quick succession. The room is then busy, and 2 ms have passed since the last move. */
async function makeBusy(world: any, page: any, first = 0) {
  await world.pass(3_000);
  for (const n of [first, first + 1]) {
    page.move(n);
    await world.pass(2);
  }
}

Deno.test("two sends to a quiet room, and their updates, leave at once", async () => {
  await using world = await room({ socket: true });
  const ann = await player(world, "ann");
  await makeBusy(world, ann);
  const nowMs = world.clock.nowMs();
  assert.deepEqual(ann.updates, [
    { atMs: nowMs - 4, moves: 1 },
    { atMs: nowMs - 2, moves: 2 },
  ]);
});

for (const [updateMs, waitMs] of [[50, 23], [20, 18], [1_000, 23]] as const) {
  Deno.test(`with an updateMs of ${updateMs}, sends to a busy room go on together after ${waitMs} ms`, async () => {
    await using world = await room({ socket: true, limits: { updateMs } });
    const ann = await player(world, "ann"), bob = await player(world, "bob");
    await makeBusy(world, ann);
    bob.move(2);
    await world.pass(5);
    ann.move(3);
    await world.pass(waitMs - 6);
    assert.deepEqual(world.taken, [0, 1]);
    await world.pass(1);
    assert.deepEqual(world.taken, [0, 1, 2, 3]);
  });
}

for (const flag of ["ASK", "AWAITED"] as const) {
  Deno.test(`an event with the flag ${flag} waits for no group, and overtakes no send`, async () => {
    await using world = await room({ socket: true });
    const ann = await player(world, "ann"), bob = await player(world, "bob");
    await makeBusy(world, ann);
    ann.move(2);
    bob.move(3, EntryFlag[flag]);
    await world.pass(1);
    assert.deepEqual(world.taken, [0, 1, 2, 3]);
    bob.move(4);
    await world.pass(10);
    ann.move(5, EntryFlag[flag]);
    await world.pass(1);
    assert.deepEqual(world.taken, numbers(6));
  });
}

Deno.test("a busy room delays no send to a quiet one", async () => {
  await using world = await room({ socket: true });
  const ann = await player(world, "ann"), bob = await player(world, "bob", "2");
  await makeBusy(world, ann);
  ann.move(2);
  bob.move(9);
  await world.pass(1);
  assert.deepEqual(world.taken, [0, 1, 9]);
});

for (const far of [false, true]) {
  Deno.test(`busy rooms on ${far ? "another" : "the same"} node get their updates together, each with the sends up to then`, async () => {
    await using world = await room({ socket: true }, {}, far);
    const pages = [
      await player(world, "ann"),
      await player(world, "bob", "2"),
    ];
    const sentAtMs: number[][] = [[], []];
    for (let turn = 0; turn < 100; turn++) {
      pages[turn % 2]!.move(turn);
      sentAtMs[turn % 2]!.push(world.clock.nowMs());
      await world.pass(7);
    }
    const [ann, bob] = pages.map(({ updates }) => updates.slice(-8));
    const times = ann!.map(({ atMs }) => atMs);
    for (const [at, { atMs }] of bob!.entries()) {
      assert(Math.abs(atMs - times[at]!) < 1, `${atMs} and ${times[at]}`);
    }
    assert(Math.abs(times[7]! - times[0]! - 350) < 2, `${times}`);
    for (const { atMs, moves } of ann!) {
      const sent = sentAtMs[0]!.filter((ms) => ms < atMs - (far ? 3 : 0));
      assert(moves >= sent.length, `${moves} of ${sent.length}`);
    }
  });
}

Deno.test("a send that waits goes on when the last page leaves, and the next page doesn't inherit the beat", async () => {
  await using world = await room({ socket: true, limits: { updateMs: 9_000 } });
  const ann = await player(world, "ann");
  await makeBusy(world, ann);
  ann.move(2);
  ann.close();
  await world.pass(1);
  assert.deepEqual(world.taken, [0, 1, 2]);
  const bob = await player(world, "bob");
  await makeBusy(world, bob, 3);
  assert.deepEqual(world.taken, numbers(5));
  bob.move(5);
  await world.pass(9_000);
  assert.equal(bob.updates.at(-1)!.moves, 6);
});

Deno.test("within a group and a beat, each page's functions see its own request in an AsyncLocalStorage", async () => {
  const user = new AsyncLocalStorage<string>(), calls = new Set<string>();
  const note = (what: string, { caller }: any) =>
    calls.add(`${what} for ${caller} as ${user.getStore()}`);
  await using world = await room({
    socket: true,
    identify: () => user.getStore(),
    limits: { reauthorizeMs: 1_000 },
  }, {
    authorize: (asked: any) => !!note(asked.operation, asked),
    view: ({ context }: any, viewer: any) => (note("view", viewer), context),
  });
  const pages = [];
  for (const name of ["ann", "bob"]) {
    pages.push(await user.run(name, () => player(world, name)));
  }
  calls.clear();
  for (let turn = 0; turn < 200; turn++) {
    user.run("eve", pages[turn % 2]!.move, turn);
    await world.pass(7);
  }
  assert.deepEqual(
    [...calls].sort(),
    ["read", "send", "view"].flatMap((what) =>
      ["ann", "bob"].map((name) => `${what} for ${name} as ${name}`)
    ),
  );
});

for (const seed of seedsOf("beats", { count: 40 })) {
  Deno.test(`seed ${seed}: a send waits 25 ms at most, shows within updateMs, and updates keep to their rate`, async () => {
    const random = randomOf(seed);
    const updateMs = [0, 10, 50, 50, 120, 1_000][random(6)]!;
    await using world = await room({ socket: true, limits: { updateMs } });
    const pages = [];
    for (const at of numbers(2 + random(4))) {
      const key = `${random(3)}`;
      pages.push({ key, ...await player(world, `page${at}`, key) });
    }
    const sent: { key: string; atMs: number }[] = [];
    for (let n = 0, gapMs = 1; n < 150; n++) {
      if (random(10) === 0) gapMs = [3, 20, 70, 130, 2_500][random(5)]!;
      const page = pages[random(pages.length)]!;
      page.move(n, random(12) === 0 ? EntryFlag.AWAITED : 0);
      sent.push({ key: page.key, atMs: world.clock.nowMs() });
      await world.pass(1 + random(gapMs));
      const dueMs = world.clock.nowMs() - Math.min(25, updateMs);
      const missing = sent.findIndex(({ atMs }, n) =>
        atMs <= dueMs && !world.taken.includes(n)
      );
      assert.equal(missing, -1);
    }
    await world.pass(updateMs + 1);
    assert.deepEqual(world.taken.toSorted((a, b) => a - b), numbers(150));
    for (const { key, updates } of pages) {
      const own = sent.filter((each) => each.key === key);
      for (const [before, { atMs }] of own.entries()) {
        const shown = updates.find(({ moves }) => moves > before)!;
        assert(shown.atMs - atMs <= updateMs, `${shown.atMs - atMs} ms`);
      }
      for (const [first, { atMs }] of updates.entries()) {
        for (const [further, later] of updates.slice(first).entries()) {
          assert(later.atMs - atMs >= (further - 2) * updateMs);
        }
      }
    }
    assert.deepEqual(world.errors, []);
  });
}
