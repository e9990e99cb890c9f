/**
 * Long views, and subscriptions that come, go and fail one by one. The test plays the client.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { heldOf, textOf } from "../../src/wire/chunks.ts";
import {
  epochOf,
  identify,
  openSocket,
  target,
  warningsOf,
} from "./raw_client.ts";
import { numbers, room } from "./room.ts";

const other = { type: "room", key: "2" };

/** Ann subscribes to the room on a socket. */
async function subscribed(
  limits: object = {},
  changes: object = {},
) {
  const world = await room(
    { socket: true, identify, limits },
    { presence: undefined, ...changes },
  );
  const ann = await openSocket(world, "ann");
  ann.got.length = 0;
  ann.say(1, "stream", { revision: 4, subscriptions: [target] });
  await world.pass(10);
  /** Returns the updates since the last call. A short one becomes `{ at, patch }`. */
  async function updates(ms = 100): Promise<any[]> {
    await world.pass(ms);
    return ann.got.splice(0).map(([id, at, , patch]) =>
      id === 0 ? { at, patch } : at
    );
  }
  const add = (
    text: string,
  ) => (world.own.send({ type: "add", text }), updates());
  return Object.assign(world, { ann, updates, add });
}

Deno.test("a view gets one warning from half of viewBytes, fails beyond it, and is back once it has shrunk", async () => {
  await using world = await subscribed({ viewBytes: 10_000 });
  const warnings = warningsOf(world), counts = [];
  for (const _ of numbers(4)) {
    assert((await world.add("€".repeat(700))).at(-1).patch);
    counts.push(warnings.length);
  }
  assert.deepEqual(counts, [0, 0, 1, 1]);
  assert.match(
    warnings[0]!,
    /room\/1 has 6\d{3} bytes, and limits.viewBytes is 10000/,
  );
  const [{ failure }] = await world.add("€".repeat(700));
  assert.match(failure.detail, /larger than 10000 bytes \(limits.viewBytes\)/);
  assert.deepEqual([await world.updates(70_000), world.errors.length], [[], 2]);
  world.own.send({ type: "change" });
  assert((await world.updates(60_000)).at(-1).version);
});

Deno.test("subscriptions come and go without touching the others, up to their limit", async () => {
  const keys: string[] = [];
  await using world = await subscribed(
    { subscriptions: 2 },
    { authorize: ({ key }: any) => keys.push(key) > 0 },
  );
  const { ann, updates } = world;
  await updates();
  ann.say(1, [1, other], [2, other]);
  assert.deepEqual(
    (await updates()).map(({ at, isExcess }) => [at, isExcess]),
    [[2, true], [1, undefined]],
  );
  ann.say(1, [0], [7], [3, other]);
  assert.deepEqual((await world.add("unseen")).map(({ at }) => at), [3]);
  assert.deepEqual([keys, ann.isClosed], [["1", "2", "2"], false]);
  ann.say(1, [3, target]);
  assert(ann.isClosed, "an id must not return");
});

Deno.test("a subscription that fails retries with backoff, says so once, and goes on from the view that the client has", async () => {
  let fails = false;
  await using world = await subscribed(
    {},
    {
      view: ({ context: { texts } }: any) => ({
        ...texts,
        last: fails ? Promise.resolve() : undefined,
      }),
    },
  );
  await world.add("x".repeat(1_000));
  fails = true;
  assert.deepEqual(
    (await world.add("missed")).map(({ willRetry }) => willRetry),
    [true],
  );
  assert.deepEqual([await world.updates(20_000), world.errors.length], [[], 8]);
  fails = false;
  const [update] = await world.updates(5_000);
  assert(update.version);
  assert.match(JSON.stringify(update.patch), /^[^x]*missed[^x]*$/);
});

Deno.test("a refused subscription retries at each reauthorization", async () => {
  let calls = 0;
  await using world = await subscribed({}, { authorize: () => ++calls > 2 });
  assert.deepEqual(
    (await world.updates(119_000)).map(({ failure }) => failure.code),
    ["forbidden", "forbidden"],
  );
  assert((await world.updates(1_000))[0].snapshot);
});

Deno.test("a long view waits for a slow client, and lets short updates pass", async () => {
  for (
    const authorize of [
      () => true,
      ({ snapshot }: any) => snapshot().then(Boolean),
    ]
  ) {
    await using world = await subscribed({}, { authorize });
    const { ann } = world, small: any = world.nodes[0]!.actor("room", "2");
    ann.say(1, [1, other]);
    await world.updates();
    ann.echoes = false;
    const all = await world.add("x".repeat(1_000_000));
    assert(JSON.stringify(all).length < 80_000);
    // It takes longer than `stallMs`.
    for (let n = 0; n < 20 && !all.some(({ joined }) => joined); n++) {
      small.send({ type: "move" });
      await world.pass(3_000);
      ann.write(ann.unechoed.at(-1));
      all.push(...await world.updates());
    }
    assert(all.filter(({ at }) => at === 1).length >= 6);
    assert(
      all.map(({ chunk }) => chunk).join("").includes("x".repeat(1_000_000)),
    );
  }
});

Deno.test("the views that wait for a slow client have a limit, and all arrive in the end", async () => {
  let views = 0;
  await using world = await subscribed(
    { unreadBytes: 500_000 },
    { view: ({ context }: any) => (views++, context) },
  );
  const { ann } = world;
  await world.add("x".repeat(200_000));
  ann.echoes = false, views = 0;
  ann.say(1, ...numbers(20).map((n) => [n + 1, target]));
  for (const _ of numbers(3)) {
    await world.pass(100), ann.write(ann.unechoed.at(-1));
  }
  assert(views <= 4, `${views}`);
  const tab = await openSocket(world, "ann");
  tab.say(1, "stream", { revision: 4, subscriptions: [other] });
  await world.pass(10);
  assert.match(
    tab.text(),
    /snapshot/,
    "another connection of the user goes on",
  );
  ann.echoes = true;
  ann.write(ann.unechoed.at(-1));
  assert.equal(
    (await world.updates()).filter(({ joined }) => joined).length,
    20,
  );
});

Deno.test("a subscription and an ask refer to the chunks that the client has", async () => {
  await using world = await subscribed();
  const { ann, updates } = world, epoch = await epochOf(world);
  await world.add(numbers(10_000).join());
  ann.say(1, [0]), ann.say(2, "snapshot", target);
  const [{ snapshot }] = await updates();
  const held = heldOf([JSON.stringify(snapshot)], 7, 512), { have } = held;
  const viewIn = (chunks: any[]) => {
    assert(JSON.stringify(chunks).length < 3_000);
    return JSON.parse(chunks.map((chunk) => textOf(chunk, held)).join(""));
  };
  const entry = (n: number) => [n, 0, 0, 1, { type: "move" }, epoch];
  ann.say(3, "events", { ...target, lane: "first", have, events: [entry(1)] });
  ann.say(3, {}, entry(2));
  const [[, first], [, second]] = await updates();
  assert.deepEqual(
    [viewIn(first.chunks), second.snapshot],
    [{ ...snapshot, moves: 1 }, { ...snapshot, moves: 2 }],
  );
  ann.say(1, [1, { ...target, have }]);
  assert.deepEqual(
    viewIn((await updates()).slice(0, -1).map(({ chunk }) => chunk)),
    second.snapshot,
  );
});
