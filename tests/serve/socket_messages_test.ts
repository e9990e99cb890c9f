/**
 * What a server does with each message on a socket, and what it writes to one. The test plays the page.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { numbers, room } from "./room.ts";

const target = { type: "room", key: "1" };
const stream = (id = 1) => [id, "stream", {
  revision: 4,
  subscriptions: [target],
}];
const call = (id: unknown, operation: string, type = "move") => [
  id,
  operation,
  { ...target, event: { type, n: id } },
];
const entry = (n: number, epoch: string) => [n, 0, 0, 0, {
  type: "move",
  n,
}, epoch];
const events = (id: number, ...events: unknown[]) => [id, "events", {
  ...target,
  lane: "first-lane",
  events,
}];

/** A page that echoes no ping by itself. `got` has the other messages after the greeting. */
function connected(world: any) {
  const page = {
    got: [] as string[],
    pings: [] as number[],
    closes: 0,
    send: (text: string) =>
      /^\d+$/.test(text) ? page.pings.push(+text) : page.got.push(text),
    close: () => page.closes++,
    leave: () => server.close(),
    async say(message: unknown, ms = 1) {
      server.message(JSON.stringify(message));
      await world.pass(ms);
    },
    /** Subscribes, and returns the epoch of the room. */
    async follow(): Promise<string> {
      await page.say(stream(), 10);
      return JSON.parse(page.got.splice(0)[0]!)[1].version[0];
    },
  };
  const request = new Request("http://localhost/api/socket");
  const server = world.apis[0].accept(page, request);
  return page;
}

async function admitted(world: any) {
  const page = connected(world);
  await page.say({ revision: 4 });
  page.got.length = 0;
  return page;
}

/** A room with sockets, whose `identify` takes 100 ms. */
async function slowLogin(limits: object = {}) {
  const login = { user: "ann", calls: 0 };
  const identify =
    () => (login.calls++, world.sleep(100).then(() => login.user));
  const world: any = await room({ socket: true, identify, limits });
  return Object.assign(world, { login });
}

const breaches = {
  "an id that is no number": [call("one", "snapshot")],
  "an id that is in use": [call(1, "ask", "search"), call(1, "snapshot")],
  "a second stream": [stream(1), stream(2)],
};

for (const [what, messages] of Object.entries(breaches)) {
  Deno.test(`${what} closes a socket, and nothing follows in either direction`, async () => {
    await using world = await room({ socket: true });
    const page = await admitted(world);
    await page.say(call(9, "ask", "keep"));
    for (const message of messages) await page.say(message, 10);
    assert.equal(page.closes, 1);
    page.got.length = 0;
    world.own.send({ type: "cancel" });
    await page.say(call(3, "send"), 100);
    page.leave();
    assert.deepEqual([world.taken, page.got, page.closes], [[], [], 1]);
  });
}

Deno.test("a socket is closed unless its first message is an object, and the next one waits for the answer", async () => {
  await using world = await slowLogin();
  for (const messages of [[[]], [{}, call(1, "send")]]) {
    const page = connected(world);
    for (const message of messages) await page.say(message);
    assert.deepEqual([page.closes, page.got], [1, ['"rookery"']]);
  }
});

Deno.test("an unknown operation fails, and the socket stays", async () => {
  await using world = await room({ socket: true });
  const page = await admitted(world);
  await page.say([1, "delete", stream()[2]], 10);
  assert.match(page.got.join(), /Unknown operation/);
  assert.equal(page.closes, 0);
});

Deno.test("a page that leaves while it is identified doesn't count against the limit", async () => {
  await using world = await slowLogin({ streams: 1 });
  const first = connected(world);
  await first.say({ revision: 4 });
  first.leave();
  const second = connected(world);
  await second.say({ revision: 4 }, 200);
  assert.equal(second.closes, 0);
});

Deno.test("a socket ends when it has another user, and one that has ended isn't identified again", async () => {
  await using world = await slowLogin({ reauthorizeMs: 1_000 });
  const first = connected(world);
  await first.say({ revision: 4 }, 1_150);
  first.leave();
  await world.pass(3_000);
  assert.equal(world.login.calls, 2);
  const second = connected(world);
  await second.say({ revision: 4 }, 200);
  world.login.user = "bob";
  await world.pass(1_200);
  assert.equal(second.closes, 1);
});

Deno.test("a stream gets short updates until the page ends it, and then another one may follow", async () => {
  await using world = await room({ socket: true }, { presence: undefined });
  const page = await admitted(world);
  const move = () => (world.own.send({ type: "move" }), world.pass(100));
  await page.follow();
  await move();
  assert.match(page.got.splice(0).join(), /^\[0,0,1,/);
  await page.say([1]);
  await move();
  assert.deepEqual(page.got, []);
  await page.say(stream(2), 10);
  assert.match(page.got.join(), /"moves":2/);
});

Deno.test("requests wait for the rate, and a stream that the page ends meanwhile doesn't start", async () => {
  await using world = await room({
    socket: true,
    limits: { eventsPerSecond: 1, subscriptions: 1 },
  });
  const page = await admitted(world);
  for (const id of [2, 3]) await page.say(call(id, "send"));
  for (const _ of numbers(4)) {
    await page.say([1, "stream", {
      revision: 4,
      subscriptions: [{ type: "none" }],
    }]);
    await page.say([1]);
  }
  await page.say(stream());
  await page.say([1]);
  assert.deepEqual(world.taken, [2]);
  await world.pass(3_000);
  assert.deepEqual([world.taken, world.present], [[2, 3], []]);
});

Deno.test("while updates flow, the answer to a further event leaves with the next one", async () => {
  await using world = await room({ socket: true }, { presence: undefined });
  const page = await admitted(world), epoch = await page.follow();
  await page.say(events(2));
  for (const n of [1, 2, 3, 4]) {
    world.own.send({ type: "move" });
    await page.say([2, entry(n, epoch)], 10);
    await world.pass(40);
  }
  await world.pass(200);
  assert.deepEqual(world.taken.filter(Boolean), [1, 2, 3, 4]);
  const answers = page.got.map((text) => JSON.parse(text))
    .filter(([id]) => id !== 0);
  assert.deepEqual(answers.map(([id]) => id), [1, 1, 1, 1]);
  assert.deepEqual(answers.map((message) => message.slice(2)), [
    [2, 0],
    [2, 1],
    [2, 2],
    [2, 3],
  ]);
});

Deno.test("a page that is behind catches up when it echoes a ping, and a wrong number has no effect", async () => {
  await using world = await room({ socket: true });
  const page = await admitted(world);
  await page.follow();
  for (const text of ["x".repeat(70_000), "last"]) {
    world.own.send({ type: "add", text });
    await world.pass(100);
  }
  await page.say(-1);
  assert.deepEqual([page.got.join().includes("last"), page.closes], [false, 0]);
  await page.say(page.pings.at(-1));
  assert.ok(page.got.join().includes("last"));
});

Deno.test("numbers that are no echoes don't keep a socket open", async () => {
  await using world = await room({ socket: true });
  const page = await admitted(world);
  for (const _ of numbers(16)) await page.say(-1, 1_000);
  assert.equal(page.closes, 1);
});
