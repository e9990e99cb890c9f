/**
 * What a client can make a server keep or do has a limit, and a program's mistake fails only its own call.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { readLogPage } from "../../src/serve/log_page.ts";
import { TimeSlices } from "../../src/serve/time_slices.ts";
import { VirtualClock } from "../../src/sim/clock.ts";
import { epochOf, identify, openSocket, post, target } from "./raw_client.ts";
import { numbers, room } from "./room.ts";
import { deposit, served } from "./world.ts";

const stream = { revision: 4, subscriptions: [target] };

const roomWith = (limits: object = {}, changes: object = {}): Promise<any> =>
  room({ socket: true, identify, limits }, { presence: undefined, ...changes });

const asks = (count: number, epoch: string, lane = "first-lane") => ({
  ...target,
  lane,
  events: numbers(count).map((
    n,
  ) => [n + 1, 0, 0, 1, { type: "move", n }, epoch]),
});

Deno.test("a stream with the id of a cancelled call is reauthorized like any other", async () => {
  let isMember = true;
  await using world = await roomWith({}, { authorize: () => isMember });
  const bob = await openSocket(world, "bob");
  bob.say(1, "snapshot", target), bob.say(1), bob.say(1, "stream", stream);
  await world.pass(1_000);
  assert.equal(bob.text().match(/"moves"/g)!.length, 1);
  isMember = false;
  await world.pass(60_000);
  assert(bob.isClosed);
});

Deno.test("reauthorizing a quiet actor sends a view that has changed, and nothing otherwise", async () => {
  let role = "manager";
  await using world = await roomWith({}, { view: () => ({ role }) });
  const bob = await openSocket(world, "bob");
  bob.say(1, "stream", stream);
  await world.pass(1_000);
  bob.got.length = 0;
  role = "member";
  await world.pass(200_000);
  assert.deepEqual(bob.got, [[0, 0, 0, { role }]]);
});

Deno.test("a socket counts from its arrival until it has really closed, and requests work meanwhile", async () => {
  for (
    const [limits, hello] of [
      [{ streams: 2 }],
      [{ streamsPerCaller: 2 }, { revision: 4 }],
    ]
  ) {
    await using world = await roomWith(limits);
    const lingering = { hello, echoes: false, addEventListener() {} };
    const first = await openSocket(world, "bob", lingering);
    await openSocket(world, "bob", lingering);
    assert((await openSocket(world, "bob")).isClosed);
    await world.pass(20_000);
    assert(first.isClosed && (await openSocket(world, "bob")).isClosed);
    assert((await world.sim.settle(post(world, "bob", "stream", stream))).ok);
    first.leave();
    assert(!(await openSocket(world, "bob")).isClosed);
  }
});

Deno.test("a socket whose upgrade never completes doesn't count for good", async () => {
  await using world = await roomWith({ streams: 1 });
  await openSocket(world, "bob", { readyState: 0, addEventListener() {} });
  await world.pass(10_000);
  assert(!(await openSocket(world, "bob")).isClosed);
});

Deno.test("nothing follows a message that the runtime has dropped", async () => {
  for (
    const drop of [() => 0, assert.fail, () => Promise.reject(new Error())]
  ) {
    await using world = await roomWith();
    const bob = await openSocket(world, "bob", {
      close: () => (bob.isClosed = true, Promise.reject(new Error())),
    });
    bob.say(1, "stream", stream);
    bob.send = (text) => text.includes("lost") ? drop() : bob.receive(text);
    for (const text of ["first", "lost", "last"]) {
      world.own.send({ type: "add", text });
      await world.pass(200);
    }
    assert.deepEqual(
      [bob.isClosed, bob.text().match(/first|last/g)],
      [true, [
        "first",
      ]],
    );
  }
});

Deno.test("a user's unread responses have a limit, and are dropped after stallMs", async () => {
  for (const path of ["events", "snapshot"]) {
    await using world = await roomWith({ unreadBytes: 1_000_000 });
    const epoch = await epochOf(world), responses: Response[] = [];
    const call = (user: string) =>
      world.sim.settle(
        post(world, user, path, asks(1, epoch, `lane-${responses.length}`)),
      );
    world.own.send({ type: "add", text: "x".repeat(400_000) });
    for (const _ of numbers(4)) responses.push(await call("bob"));
    assert.deepEqual(responses.map(({ status }) => status), [
      200,
      200,
      200,
      429,
    ]);
    assert((await (await call("ann")).text()).length > 400_000);
    await world.pass(30_000);
    await assert.rejects(responses[0]!.text(), /too slowly/);
    // A slow reader gets all of it.
    let bytes = 0;
    for await (const { length } of (await call("bob")).body) {
      bytes += length;
      await world.pass(2_000);
    }
    assert(bytes > 400_000);
  }
});

Deno.test("the sockets of a user share the limit for unread answers", async () => {
  await using world = await roomWith({ unreadBytes: 4_000_000 });
  world.own.send({ type: "add", text: "x".repeat(900_000) });
  const closed = [];
  for (const user of ["bob", "bob", "ann"]) {
    const socket = await openSocket(world, user, { echoes: false });
    for (const id of [1, 2, 3]) socket.say(id, "snapshot", target);
    await world.pass(10);
    closed.push(socket.isClosed);
  }
  assert.deepEqual(closed, [false, true, false]);
});

Deno.test("subscriptions on a socket wait for their own allowance, and delay no event", async () => {
  let reads = 0;
  await using world = await roomWith(
    { eventsPerSecond: 10, subscriptions: 20 },
    {
      authorize: ({ operation }: any) => operation !== "read" || ++reads > 0,
    },
  );
  const bob = await openSocket(world, "bob");
  for (const id of numbers(8)) {
    bob.say(id),
      bob.say(id + 1, "stream", {
        revision: 4,
        subscriptions: Array(20).fill(target),
      });
    await world.pass(1);
  }
  bob.say(20, "send", { ...target, event: { type: "move", n: 7 } });
  await world.pass(1);
  assert.deepEqual([reads, world.taken], [80, [7]]);
  await world.pass(1_000);
  assert.equal(reads, 90);
  await world.pass(5_000);
  assert.deepEqual([reads, bob.isClosed], [100, false]);
});

Deno.test("timers run during a burst of slow calls, which keep their order", async () => {
  for (const kind of ["batch", "calls"]) {
    let workMs = 0;
    const clock = {
      nowMs: () => world.clock.nowMs() + workMs,
      setTimeout: (fire: () => void, ms: number) =>
        world.clock.setTimeout(fire, ms),
      clearTimeout: (timer: unknown) => world.clock.clearTimeout(timer),
    };
    await using world: any = await room(
      { socket: true, identify, clock },
      { view: () => (workMs += 5, {}) },
    );
    const bob = await openSocket(world, "bob"),
      batch = asks(200, await epochOf(world));
    if (kind === "batch") bob.say(1, "events", batch);
    else {
      for (const [id, , , , event] of batch.events) {
        bob.say(id, "ask", { ...target, event });
      }
    }
    const taken = await world.sim.settle(
      world.sleep(0).then(() => world.taken.length),
    );
    assert(taken <= 16, `${taken} ${kind}`);
    assert.deepEqual(world.taken, numbers(200));
  }
});

Deno.test("the answers to a batch of slow events don't pile up with their states", async () => {
  let behind = 0;
  const clock = {
    nowMs: () => world.clock.nowMs() + world.taken.length * 8,
    setTimeout: (fire: () => void, ms: number) =>
      world.clock.setTimeout(fire, ms),
    clearTimeout: (timer: unknown) => world.clock.clearTimeout(timer),
  };
  await using world: any = await room(
    { socket: true, identify, clock },
    {
      view: (
        { context: { moves } }: any,
      ) => (behind = Math.max(behind, world.taken.length - moves), {}),
    },
  );
  (await openSocket(world, "bob")).say(
    1,
    "events",
    asks(200, await epochOf(world)),
  );
  await world.pass(100);
  assert(world.taken.length === 200 && behind <= 16, `${behind}`);
});

Deno.test("one user's burst makes no other user wait", async () => {
  const slices = new TimeSlices(new VirtualClock());
  const turns = numbers(100).map(() => slices.turn("bob"));
  assert.deepEqual(
    [turns.filter(Boolean).length, slices.turn("ann")],
    [84, undefined],
  );
  await Promise.all(turns);
});

Deno.test("a call reads a limited number of hidden entries", async () => {
  const endless: any = {
    part: ({ after = 0, limit }: any) => ({
      first: 1,
      entries: [{ n: after + limit }],
    }),
  };
  const read = (inParts: boolean) =>
    readLogPage(endless, () => [], { limit: 1, inParts }, 1_000);
  assert.deepEqual((await read(true)).rest, {
    after: 23_023,
    before: undefined,
    limit: 1,
  });
  await assert.rejects(read(false), /too many hidden entries/);
});

const failing = () => Promise.reject(new Error("A failed lookup"));

const mistakes = {
  "an async view": { view: failing },
  "promises in a view": {
    view: () => ({ a: failing(), b: [new Map([[1, failing()]])] }),
  },
  "an async toJSON": { view: () => ({ a: { toJSON: failing } }) },
  "an async view of a reply": {
    view: { snapshot: () => ({}), replies: { search: failing } },
  },
  "an async presence": { presence: failing },
  "a promise that authorize adds": {
    authorize: () => ({ add: { by: failing() } }),
  },
};

// An unhandled rejection fails the whole file.
for (const [name, changes] of Object.entries(mistakes)) {
  Deno.test(`the process survives ${name}, and reports the mistake`, async () => {
    await using world = await roomWith({}, changes);
    const bob = await openSocket(world, "bob");
    bob.say(1, "stream", stream), bob.say(2, "snapshot", target);
    bob.say(3, "ask", { ...target, event: { type: "search" } });
    await world.pass(100);
    world.own.send({ type: "cancel" });
    await world.pass(100);
    assert.match(String(world.errors), /async|promise|failed lookup/);
    assert(!bob.isClosed);
  });
}

Deno.test("the process survives a snapshot that fails after authorize has abandoned it", async () => {
  await using world = await roomWith(
    {},
    { spawned: true, authorize: ({ snapshot }: any) => (snapshot(), false) },
  );
  const response = await world.sim.settle(
    post(world, "bob", "snapshot", { type: "room" }),
  );
  await world.pass(20_000);
  assert.equal(response.status, 403);
});

Deno.test("the process survives async views of errors and emitted events", async () => {
  await using world = await served(
    {},
    {
      view: {
        snapshot: () => ({}),
        error: failing as any,
        emitted: { deposited: failing },
      },
    },
  );
  const account = world.client().actor("account", "1");
  account.on("deposited", () => {});
  await world.settle(account.send(deposit));
  await assert.rejects(world.settle(account.ask({ type: "fail" })), {
    code: "refused",
  });
  await world.pass();
  assert.equal(String(world.errors).match(/failed lookup/g)!.length, 2);
});
