import assert from "node:assert/strict";
import { WakeQueue } from "../../src/durable/host/wake_queue.ts";
import { PAGE, Wakeups } from "../../src/durable/host/wakeups.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

/** Wake-ups after a search that has found nothing, and whose successor comes in 5 s. */
async function setUp() {
  const clock = new VirtualClock(), startMs = clock.wallMs();
  const log: string[] = [];
  const wakeups = new Wakeups({
    clock,
    find: () => Promise.resolve([]),
    isWanted: () => true,
    wake: (id) => void log.push(`${id} at ${clock.wallMs() - startMs}`),
    isWorking: () => false,
    hurry: () => log.push("hurry"),
  });
  await wakeups.scan(5_000);
  const at = (id: string, ms: number) => wakeups.at(id, startMs + ms);
  return { clock, log, at, wakeups };
}

Deno.test("an actor is woken once, at the earliest of its times", async () => {
  const { clock, log, at } = await setUp();
  for (const ms of [2_000, 1_000, 3_000]) at("m/1", ms);
  await clock.advanceAsync(5_000);
  assert.deepEqual(log, ["m/1 at 1000"]);
});

Deno.test("an actor that a later search will find has no timer", async () => {
  const { clock, at } = await setUp();
  at("m/1", 60_000);
  assert.equal(clock.timersWaiting, 0);
});

Deno.test("if too many actors wait for their time, the next search is asked for once", async () => {
  const { log, at } = await setUp();
  for (let key = 0; key < 10_000; key++) at(`m/${key}`, 1_000);
  assert.deepEqual(log, []);
  for (const id of ["m/a", "m/b"]) at(id, 1_000);
  assert.deepEqual(log, ["hurry"]);
});

/** Wake-ups whose searches find a full page of actors that are due at `inMs`, and which never finish waking. */
function flooded(inMs: number) {
  const clock = new VirtualClock();
  let searches = 0;
  const wakeups = new Wakeups({
    clock,
    find: () => {
      const page = ++searches, dueAtMs = clock.wallMs() + inMs;
      return Promise.resolve(Array.from({ length: PAGE }, (_, key) => (
        { id: `m/${page}.${key}`, dueAtMs, isOwn: true }
      )));
    },
    isWanted: () => true,
    wake: () => new Promise(() => {}),
    isWorking: () => false,
    hurry: () => {},
  });
  const pauses = async (count: number) => {
    const all = [];
    while (all.length < count) all.push(await wakeups.scan(5_000));
    return all;
  };
  return { pauses, searches: () => searches };
}

Deno.test("searches go on at once after a full page, until enough actors wait", async () => {
  const due = flooded(0);
  assert.deepEqual(await due.pauses(8), [0, 0, 0, 0, 0, 0, 100, 100]);
  assert.equal(due.searches(), 6);
  assert.deepEqual((await flooded(2_000).pauses(10)).slice(8), [0, 1_000]);
});

Deno.test("about 2,000 actors with long work are woken in a second", async () => {
  const clock = new VirtualClock();
  let woken = 0;
  const wakeups = new Wakeups({
    clock,
    find: () => Promise.resolve([]),
    isWanted: () => true,
    wake: () => void woken++,
    isWorking: () => true,
    hurry: () => {},
  });
  for (let key = 0; key < 3_000; key++) wakeups.now(`m/${key}`, false);
  await clock.advanceAsync(900);
  assert.ok(woken >= 2_000 && woken <= 2_064, `${woken} actors`);
  await clock.advanceAsync(200);
  assert.equal(woken, 3_000);
});

Deno.test("an actor that waits to be woken counts once, and not as due once it has events", () => {
  const queue = new WakeQueue(), counts: number[][] = [];
  const count = (_: unknown) => counts.push([queue.size, queue.dueCount]);
  count(queue.add("m/1", false));
  count(queue.add("m/2", false));
  count(queue.add("m/1", true));
  count(queue.take());
  count(queue.take());
  assert.deepEqual(counts, [[1, 1], [2, 2], [2, 1], [1, 1], [0, 0]]);
});

Deno.test("a flood of events for one type stays in the store, and wake-ups leave gaps for other work", async () => {
  const { clock, log, wakeups } = await setUp();
  const taken = Array.from(
    { length: 3_000 },
    (_, key) => wakeups.now(`m/${key}`, true),
  );
  assert.deepEqual(
    [taken.indexOf(false), wakeups.now("other/1", true)],
    [2_564, true],
  );
  for (let left = 100; left > 0; left--) await Promise.resolve();
  assert.equal(log.length, 512);
  await clock.advanceAsync(10);
  assert.equal(log.length, 2_565);
});
