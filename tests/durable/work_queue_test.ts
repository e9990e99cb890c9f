/** Rounds of one queue, on a store that the tests answer for. */
import assert from "node:assert/strict";
import { nextTickets } from "../../src/durable/host/next_tickets.ts";
import { QueueLedger } from "../../src/durable/host/queue_ledger.ts";
import { WorkQueue } from "../../src/durable/host/work_queue.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

/** A queue with a limit of 2, in which work waits for the keys in `keys`. */
function setUp(keys = ["a"]) {
  const log: string[] = [], clock = new VirtualClock();
  const state = {
    text: undefined as string | undefined,
    hasWaiting: true,
    nowMs: 1_000,
    leases: ["a.1", "b.1"],
    running: new Map<string, number>(),
  };
  const given = { holder: null as string | null, isLosing: false };
  const store = {
    readQueue: () => Promise.resolve({ ...state }),
    findWaitingKeys(_page: unknown, after: string) {
      log.push("search");
      return keys.filter((key) => key > after).slice(0, 64)
        .map((key) => ({ key, order: 0 }));
    },
    findTickets: (_page: unknown, wanted: string[]) =>
      wanted.flatMap((key) =>
        [1, 2].map((n) => ({
          id: `m/${key}${n}`,
          work: "w",
          key,
          holder: given.holder,
        }))
      ),
    writeLedger(_name: string, _version: unknown, text: string) {
      log.push("write");
      if (!given.isLosing) state.text = text;
      return !given.isLosing;
    },
  };
  const queue = new WorkQueue(
    "m/w",
    { concurrency: 2 },
    {
      clock,
      store: store as never,
      lease: { id: "a.1", others: [], isSure: true },
      host: {
        isTaking: true,
        prepare: () => Promise.resolve(),
        grant: (id) => Promise.resolve(log.push(id) > 0),
      },
      hurry() {},
    },
  );
  const round = async () => {
    log.length = 0;
    const pauseMs = await queue.dispatch(true);
    await clock.advanceAsync(1);
    return [pauseMs, ...log];
  };
  return { state, given, store, queue, round, log, clock };
}

Deno.test("work starts once its grant is written, and not if another process has won the round", async () => {
  const { given, round } = setUp();
  given.isLosing = true;
  assert.deepEqual(await round(), [0, "search", "write"]);
  given.isLosing = false;
  assert.deepEqual(await round(), [
    Infinity,
    "search",
    "write",
    "m/a1",
    "m/a2",
  ]);
});

Deno.test("after a lost round, one that frees places only does that, and the next follows at once", async () => {
  const { given, round } = setUp();
  await round();
  given.isLosing = true;
  await round();
  given.isLosing = false;
  assert.deepEqual(await round(), [0, "write"]);
});

Deno.test("for a second after a lost round, the next may wait as long as that took, up to 3 ms, unless all work has ended", async () => {
  async function waits(lostMs: number, laterMs: number, concurrency = 2) {
    const { state, given, store, queue, round, clock } = setUp();
    Object.assign(state, { runningByLease: new Map() });
    queue.setPolicy({ concurrency });
    const read = store.readQueue;
    store.readQueue = () => clock.advanceAsync(lostMs).then(read);
    given.isLosing = true;
    await round();
    given.isLosing = false;
    await round();
    await clock.advanceAsync(laterMs);
    return [queue.countEnd(), queue.countEnd()];
  }
  assert.deepEqual(await waits(1, 0), [1, 0]);
  assert.deepEqual(await waits(50, 0), [3, 0]);
  assert.deepEqual(await waits(1, 1_000), [0, 0]);
  assert.deepEqual(await waits(1, 0, 3), [0, 0], "with room to spare");
});

Deno.test("the work of an actor that another process holds is only offered to it", async () => {
  const { given, state, round } = setUp();
  given.holder = "b.1";
  assert.deepEqual((await round()).slice(1), ["search", "write"]);
  assert.match(state.text!, /"lease":"b.1","offeredUntilMs":3000/);
});

Deno.test("a full queue is not searched, and an empty one needs no further round", async () => {
  const { state, given, round } = setUp();
  state.running.set("a", 2);
  assert.deepEqual(await round(), [Infinity]);
  state.running.clear();
  given.holder = "b.1";
  await round();
  state.hasWaiting = false;
  assert.deepEqual(await round(), [Infinity]);
});

Deno.test("a round that a later one has overtaken writes nothing, and its old news is ignored", async () => {
  const { state, store, queue, round, log } = setUp();
  const read = store.readQueue, late = Promise.withResolvers<typeof state>();
  const old = { ...state };
  store.readQueue = () => late.promise;
  const overtaken = queue.dispatch(true);
  store.readQueue = read;
  state.hasWaiting = false;
  await round();
  late.resolve(old);
  assert.deepEqual(
    [await overtaken, log, queue.reservation.isClear],
    [0, [
      "search",
    ], true],
  );
});

Deno.test("a round reads only as many keys as it needs, and takes no more than its page or a key's limit allows", async () => {
  const keys = Array.from({ length: 200 }, (_, at) => `${1_000 + at}`);
  const next = async (keys: string[], limit: number, policy: object) => {
    const { store, state, log } = setUp(keys);
    const ledger = new QueueLedger(state as never, policy);
    const page = { queue: "m/w", nowMs: 1_000, limit };
    const found = await nextTickets(store as never, page, ledger);
    return [log.length, ...found.map(({ id }) => id)];
  };
  assert.deepEqual(await next(keys, 1, {}), [1, "m/10001"]);
  assert.deepEqual(await next(["a", "b"], 3, {}), [1, "m/a1", "m/a2", "m/b1"]);
  assert.deepEqual(await next(["a"], 2, { perKey: { concurrency: 1 } }), [
    1,
    "m/a1",
  ]);
});
