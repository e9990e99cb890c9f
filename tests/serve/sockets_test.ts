// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { numbers, room } from "./room.ts";

const stream = [1, "stream", {
  revision: 4,
  subscriptions: [{ type: "room", key: "1" }],
}];

/** A page that writes the messages itself. */
function opened(world: any, headers: Record<string, string> = {}) {
  const socket = {
    got: [] as any[],
    isClosed: false,
    echoes: true,
    send(text: string) {
      if (text[0] === "+") return void socket.got.push(text);
      const message = JSON.parse(text);
      if (typeof message !== "number") socket.got.push(message);
      else if (socket.echoes) queueMicrotask(() => page.message(text));
    },
    close: () => socket.isClosed = true,
    async say(message: unknown) {
      page.message(JSON.stringify(message));
      await world.pass(100);
    },
  };
  const page = world.apis[0].accept(
    socket,
    new Request("http://localhost/api/socket", { headers }),
  );
  return socket;
}

Deno.test("a socket needs the option, and an allowed origin", async () => {
  await using plain = await room({ batches: true });
  assert.deepEqual(
    [opened(plain).got, /socket: true/.test(String(plain.errors))],
    [[], true],
  );
  await using world = await room({
    socket: true,
    origins: ["https://friend.example"],
  });
  const sockets = [
    "http://localhost",
    "https://friend.example",
    "https://other.example",
  ].map((origin) => opened(world, { origin }));
  assert.deepEqual(sockets.map(({ got, isClosed }) => [got, isClosed]), [
    [["rookery"], false],
    [["rookery"], false],
    [[], true],
  ]);
});

Deno.test("only listed headers count on a socket, and none replaces one of the upgrade", async () => {
  const identify = (request: Request) => request.headers.get("token");
  await using world = await room({
    socket: true,
    socketHeaders: ["Token"],
    identify,
  });
  const closed = [];
  for (
    const [own, headers] of [
      [{}, { token: "ann" }],
      [{}, { token: "ann", role: "root" }],
      [{ token: "ann" }, { token: "bob" }],
      [{}, {}],
    ]
  ) {
    const socket = opened(world, own as any);
    await socket.say({ revision: 4, headers });
    closed.push(socket.isClosed);
  }
  assert.deepEqual(closed, [false, true, true, true]);
});

Deno.test("a socket is closed if its first message is late, or a later one is too large or malformed", async () => {
  await using world = await room({
    socket: true,
    limits: { greetingMs: 1_000, bodyBytes: 200 },
  });
  const silent = opened(world);
  await world.pass(900);
  assert.equal(silent.isClosed, false);
  const closed = [];
  for (const key of ["1", "é".repeat(100), undefined]) {
    const socket = opened(world);
    await socket.say({ revision: 4 });
    await socket.say(key ? [1, "snapshot", { type: "room", key }] : "hello");
    closed.push(socket.isClosed);
  }
  assert.deepEqual([silent.isClosed, closed], [true, [false, true, true]]);
});

Deno.test("a socket stays while its page echoes pings, and ends within 15 s without", async () => {
  await using world = await room({ socket: true }, { presence: () => "ann" });
  const socket = opened(world);
  await socket.say({ revision: 4 });
  await socket.say(stream);
  await world.pass(70_000);
  assert.deepEqual([socket.isClosed, world.present], [false, ["ann"]]);
  socket.echoes = false;
  await world.pass(15_000);
  assert.deepEqual([socket.isClosed, world.present], [true, []]);
});

Deno.test("updates don't queue up for a page that doesn't read, and unread answers have a limit", async () => {
  await using world = await room({
    socket: true,
    limits: { unreadBytes: 1_000_000 },
  });
  const socket = opened(world);
  await socket.say({ revision: 4 });
  await socket.say(stream);
  socket.echoes = false;
  for (const _ of numbers(20)) {
    world.own.send({ type: "add", text: "x".repeat(20_000) });
    await world.pass(100);
  }
  assert.ok(JSON.stringify(socket.got).length < 100_000);
  const closed = [];
  for (const id of [2, 3, 4, 5]) {
    await socket.say([id, "snapshot", { type: "room", key: "1" }]);
    closed.push(socket.isClosed);
  }
  assert.deepEqual(closed, [false, false, false, true]);
});

// The rate allows a burst of one second and a wait of five.
for (
  const [limits, taken] of [
    [{ eventsPerSecond: 2 }, 12],
    [{
      unansweredEvents: 2,
    }, 16],
  ] as const
) {
  Deno.test(`a page that ignores ${Object.keys(limits)} gets refusals`, async () => {
    await using world = await room({ socket: true, limits });
    const socket = opened(world);
    await socket.say({ revision: 4 });
    await socket.say(stream);
    const [epoch] = socket.got.at(-1)[1].version;
    const events = numbers(30).map((
      n,
    ) => [n + 1, 0, 0, 0, { type: "move", n }, epoch]);
    await socket.say([2, "events", {
      type: "room",
      key: "1",
      lane: "first-lane",
      events,
    }]);
    await world.pass(8_000);
    assert.deepEqual(world.taken, numbers(taken));
    assert.equal(
      JSON.stringify(socket.got).match(/too many events/g)!.length,
      30 - taken,
    );
  });
}

Deno.test("a socket ends when its user has logged out", async () => {
  let user: string | undefined = "ann";
  await using world = await room({
    socket: true,
    identify: () => user,
    limits: { reauthorizeMs: 1_000 },
  });
  const socket = opened(world);
  await socket.say({ revision: 4 });
  await world.pass(2_500);
  assert.equal(socket.isClosed, false);
  user = undefined;
  await world.pass(1_000);
  assert.equal(socket.isClosed, true);
});

Deno.test("a client closes its socket with its last subscription, also soon after an event", async () => {
  await using world = await room({ socket: true });
  const types: string[] = [];
  class Linked extends EventTarget {
    readonly #server = world.apis[0].accept({
      send: (data: string) =>
        world.sleep(1).then(() =>
          this.dispatchEvent(new MessageEvent("message", { data }))
        ),
      close() {},
    }, new Request("http://localhost/api/socket"));
    send = (data: string) => this.#server.message(data);
    close = () => (types.push("close"), this.#server.close());
  }
  const page = world.page({ WebSocket: Linked }),
    { unsubscribe } = page.subscribe({});
  await world.pass(1_000);
  world.paths.length = 0;
  await world.sim.settle(page.send({ type: "move", n: 7 }));
  await world.pass(10);
  assert.deepEqual([world.taken, world.paths, types], [[7], [], []]);
  unsubscribe();
  assert.deepEqual(types, ["close"]);
});
