/**
 * How sessions open, refresh their credentials and drain. The test plays the client.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import {
  epochOf,
  identify,
  metricsOf,
  openSocket,
  post,
  type RawSocket,
  target,
  warningsOf,
} from "./raw_client.ts";
import { numbers, room } from "./room.ts";
import { drawn, watchSessions } from "./session_chart.ts";

const stream = { revision: 4, subscriptions: [target] };

Deno.test("sessions make exactly the transitions of their chart", async () => {
  using watch = watchSessions();
  await using world = await room({ socket: true, identify });
  const silent = await openSocket(world, "ann", { hello: undefined });
  await openSocket(world, "");
  (await openSocket(world, "ann")).leave();
  const response = await post(world, "ann", "stream", stream);
  world.apis[0].close();
  await response.text();
  assert(silent.isClosed);
  assert.deepEqual(watch.made, drawn);
});

Deno.test("an event stream ends when it has another user, as a socket does", async () => {
  let user = "ann";
  await using world = await room({
    identify: () => user,
    limits: { reauthorizeMs: 1_000 },
  }, {
    view: (_: unknown, { caller }: any) => ({ caller }),
  });
  const response = await world.post("stream", stream);
  user = "bob";
  assert.deepEqual(
    (await world.sim.settle(response.text())).match(/"ann"|"bob"/g),
    ['"ann"'],
  );
});

const call = (type: string, n?: number) => ({ ...target, event: { type, n } });
const last = (socket: RawSocket) => socket.got.at(-1);

Deno.test("a socket that drains answers its calls, starts no other, and says goodbye", async () => {
  await using world = await room({ socket: true, identify });
  const ann = await openSocket(world, "ann");
  ann.say(1, "ask", call("search"));
  ann.got.length = 0;
  world.apis[0].close();
  ann.say(2, "send", call("move", 2));
  await world.pass(4_900);
  world.own.send({ type: "cancel" });
  await world.pass(1);
  assert.deepEqual(ann.got.shift(), [1, {
    isReply: true,
    reply: "cancelled",
  }]);
  assert.deepEqual([ann.got, ann.isClosed, world.taken], [["bye"], true, []]);
});

Deno.test("a socket that drains waits for the events of a batch too", async () => {
  await using world = await room({ socket: true, identify });
  const ann = await openSocket(world, "ann");
  ann.say(1, "events", {
    ...target,
    lane: "first",
    events: [[1, 0, 0, 1, { type: "search" }, await epochOf(world)]],
  });
  world.apis[0].close();
  await world.pass(1_000);
  world.own.send({ type: "cancel" });
  await world.pass(1);
  assert.match(ann.text(), /cancelled.*"bye"/);
});

Deno.test("a call that outlasts the drain fails before the farewell, so that its client doesn't retry it", async () => {
  await using world = await room({ socket: true, identify });
  const ann = await openSocket(world, "ann");
  ann.say(1, "ask", call("search"));
  world.apis[0].close();
  await world.pass(5_000);
  const [[id, { problem }], bye] = ann.got.slice(-2);
  assert.deepEqual(
    [id, problem.code, problem.isPostponed, bye],
    [1, "unavailable", undefined, "bye"],
  );
});

Deno.test("a closed handler still takes calls, and closes their connections", async () => {
  await using world = await room();
  const head = async (path: string) => {
    const { status, headers } = await world.post(path, {
      ...target,
      ...stream,
    });
    return [status, headers.get("connection")];
  };
  assert.deepEqual(await head("snapshot"), [200, null]);
  world.apis[0].close();
  assert.deepEqual(
    [await head("snapshot"), await head("stream")],
    [[200, "close"], [503, "close"]],
  );
});

/** A token is a user and a role. Only editors may send, and `authorize` throws for an expired token. */
async function withToken(first: string) {
  const partOf = (request: Request, at: number) =>
    request.headers.get("token")?.split(" ")[at];
  const users = new Set(["ann", "bob"]);
  const world = await room({
    socket: true,
    socketHeaders: ["token"],
    identify: (request: Request) =>
      users.has(partOf(request, 0)!) && partOf(request, 0),
  }, {
    authorize({ request, operation }: any) {
      assert.notEqual(partOf(request, 1), "expired");
      return operation === "read" || partOf(request, 1) === "editor";
    },
    view: (_: unknown, { request }: any) => ({ role: partOf(request, 1) }),
  });
  const headers = { token: first };
  const socket = await openSocket(world, "", {
    hello: { revision: 4, headers },
  });
  socket.got.length = 0;
  const refreshes = () =>
    socket.got.filter((each) => each === "rookery").length;
  return Object.assign(world, { socket, headers, users, refreshes });
}

Deno.test("one refresh covers all calls that old headers would have failed", async () => {
  for (const role of ["guest", "expired"]) {
    await using world = await withToken(`ann ${role}`);
    world.headers.token = "ann editor";
    for (const n of numbers(30)) {
      world.socket.say(n + 1, "send", call("move", n));
    }
    await world.pass(10);
    assert.deepEqual(
      [world.taken.length, world.refreshes(), world.errors],
      [30, 1, []],
    );
  }
});

Deno.test("refusals under unchanged headers cause one refresh a second, and none is final under old ones", async () => {
  await using world = await withToken("ann guest");
  for (const n of numbers(21)) {
    world.socket.say(n + 1, "send", call("move", n));
    await world.pass(99);
  }
  assert.deepEqual(
    [world.refreshes(), world.socket.text().match(/forbidden/g)!.length],
    [3, 21],
  );
  world.headers.token = "ann editor";
  world.socket.say(99, "send", call("move", 99));
  await world.pass(1_000);
  assert.deepEqual(world.taken, [99]);
});

Deno.test("without headers, refusals don't wait, and run identify once a second", async () => {
  let lookups = 0;
  await using world = await room(
    { socket: true, identify: () => (lookups++, "ann") },
    { authorize: () => false },
  );
  const ann = await openSocket(world, "ann");
  for (const n of numbers(15)) {
    ann.say(n + 1, "send", call("move"));
    await world.pass(100);
    assert.deepEqual(
      [last(ann)[0], last(ann)[1].problem.code],
      [n + 1, "forbidden"],
    );
  }
  assert.equal(lookups, 3);
});

Deno.test("headers of another user or of none drain the socket, and postpone the call", async () => {
  for (const token of ["bob editor", "eve editor"]) {
    await using world = await withToken("ann guest");
    world.headers.token = token;
    world.socket.say(1, "send", call("move", 1));
    await world.pass(10);
    assert.match(world.socket.text(), /"isPostponed":true.*"bye"/);
    assert.deepEqual(world.taken, []);
  }
});

Deno.test("reauthorizing uses the current headers, and a client can't put it off by withholding them", async () => {
  await using world = await withToken("ann guest");
  const { socket } = world;
  socket.say(1, "stream", stream);
  world.headers.token = "ann editor";
  await world.pass(60_000);
  assert.deepEqual(last(socket), [0, 0, 0, { role: "editor" }]);
  socket.hello = undefined;
  world.users.clear();
  await world.pass(62_000);
  assert(socket.isClosed);
});

Deno.test("a refusal is postponed if the current headers don't arrive", async () => {
  await using world = await withToken("ann guest");
  world.socket.hello = undefined;
  world.socket.say(1, "send", call("move", 1));
  await world.pass(30_000);
  assert(last(world.socket)[1].problem.isPostponed);
});

Deno.test("uploads keep a socket open while its echoes wait behind them", async () => {
  await using world = await room({ socket: true, identify });
  const ann = await openSocket(world, "ann", { echoes: false });
  for (const n of numbers(8)) {
    ann.say(n + 1, "send", { ...call("move", n), padding: "x".repeat(2_000) });
    await world.pass(5_000);
  }
  assert.deepEqual([ann.isClosed, world.taken], [false, numbers(8)]);
});

Deno.test("metrics count connections by transport and state, also while their handler drains", async () => {
  await using world = await room({ socket: true, identify });
  const all = () => metricsOf(world.nodes[0], "rookery_serve_connections");
  const lines = () =>
    Object.fromEntries(Object.entries(all()).filter(([, count]) => count > 0));
  await openSocket(world, "ann", { hello: undefined, addEventListener() {} });
  (await openSocket(world, "ann")).say(1, "ask", call("search"));
  for (const user of ["ann", "bob"]) await post(world, user, "stream", stream);
  assert.deepEqual(lines(), {
    "socket greeting": 1,
    "socket open": 1,
    "stream open": 2,
  });
  world.apis[0].close();
  assert.deepEqual(lines(), { "socket draining": 1, "socket closing": 1 });
  await world.pass(5_000);
  assert.deepEqual(lines(), {});
  assert.equal(all()["socket open"], 0);
});

Deno.test("the server warns once of a user at streamsPerCaller, and of a reserved name in a view", async () => {
  await using world = await room(
    { identify, limits: { streamsPerCaller: 2 } },
    {
      view: ({ status }: any) => ({ status, matches: [] }),
    },
  );
  const warnings = warningsOf(world);
  for (const _ of numbers(4)) {
    await world.sim.settle(post(world, "ann", "stream", stream));
  }
  assert.equal(warnings.length, 2);
  assert.match(
    warnings.join(),
    /room returns a field named matches.*limits.streamsPerCaller/,
  );
});

Deno.test("the server warns once that it refuses streams", async () => {
  for (const [streams, expected] of [[2, 1], [4, 0]] as const) {
    await using world = await room({ identify, limits: { streams } });
    const warnings = warningsOf(world);
    for (const _ of numbers(4)) {
      await world.sim.settle(post(world, "ann", "stream", stream));
    }
    assert.equal(warnings.length, expected);
    if (expected) assert.match(warnings.join(), /2 streams.*limits.streams/);
  }
});
