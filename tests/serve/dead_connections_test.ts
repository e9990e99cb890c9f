// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { numbers, room } from "./room.ts";

type World = Awaited<ReturnType<typeof room>>;

/** The number of handlers that have a stream. It needs `limits.streams: 1`. */
async function streamsIn({ apis, sim }: World): Promise<number> {
  let count = 0;
  for (const api of apis) {
    const response: Response = await sim.settle(api(
      new Request("http://localhost/api/stream", {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({
          revision: 4,
          subscriptions: [{ type: "room", key: "2" }],
        }),
      }),
    ));
    await response.body!.cancel();
    if (response.status === 503) count++;
  }
  return count;
}

const streamRequests = ({ paths }: World) =>
  paths.filter((path) => path === "stream").length;

for (const batches of [false, true]) {
  for (const answered of ["stream's", "other", "either"]) {
    Deno.test(`a dead event stream ends within 15 s if its answers reach the ${answered} replica (${batches ? "batches" : "presence"})`, async () => {
      const keys: string[] = [];
      await using world = await room(
        { batches, limits: { streams: 1 } },
        {
          presence: batches
            ? undefined
            : ({ key }: any) => key === "1" ? "ann" : undefined,
          authorize: ({ key }: any) => keys.push(key) > 0,
        },
        true,
      );
      await world.addReplica();
      const cut = world.cutter();
      world.page().subscribe({});
      await world.pass(0);
      // The stream is at the second handler.
      if (answered !== "either") world.servers = 1;
      if (answered === "stream's") world.apis.reverse();
      await world.pass(21_000);
      assert.deepEqual([streamRequests(world), keys], [1, ["1"]]);
      assert.deepEqual(
        [await streamsIn(world), world.present],
        [1, batches ? [] : ["ann"]],
      );
      cut();
      await world.pass(15_000);
      assert.deepEqual(
        [await streamsIn(world), world.present, world.errors],
        [0, [], []],
      );
    });
  }
}

Deno.test("a page stays present, and leaves within 15 s, on replicas that aren't connected", async () => {
  await using world = await room({}, {}, { connect: [], connect_all: false });
  await world.addReplica();
  const [first, host, second] = world.nodes;
  for (const node of [first!, second!]) {
    await world.sim.settle(node.connect(host!.name));
  }
  const cut = world.cutter();
  world.page().subscribe({});
  for (const _ of numbers(41)) {
    await world.pass(1_000);
    assert.deepEqual(world.present, ["ann"]);
  }
  assert.equal(streamRequests(world), 2);
  cut();
  await world.pass(15_000);
  assert.deepEqual(world.present, []);
});

Deno.test("a closed handler leaves no actor behind", async () => {
  await using world = await room();
  const count = () =>
    [...world.nodes[0]!.tree()].filter(({ path }) =>
      path.includes("rookery.streams")
    ).length;
  world.page().subscribe({});
  world.page().subscribe({});
  await world.pass(100);
  assert.equal(count(), 1);
  world.apis[0].close();
  await world.pass(100);
  assert.equal(count(), 0);
});

Deno.test("without an option or presence, an idle page makes no request", async () => {
  await using world = await room({}, { presence: undefined });
  world.page().subscribe({});
  await world.pass(30_000);
  assert.deepEqual(world.paths, ["stream"]);
});

Deno.test("a page keeps its stream if every other answer is refused", async () => {
  await using world = await room();
  world.network = async (_, pass) =>
    world.paths.length % 2 === 1 && world.paths.length > 1
      ? new Response("", { status: 429 })
      : await pass();
  world.page().subscribe({});
  for (const _ of numbers(40)) {
    await world.pass(1_000);
    assert.deepEqual(world.present, ["ann"]);
  }
  assert.equal(streamRequests(world), 1);
});

Deno.test("a page whose answers to keep-alives are refused keeps its stream, and stays present", async () => {
  await using world = await room();
  world.network = async (path, pass) =>
    path === "alive" ? new Response("", { status: 403 }) : await pass();
  world.page().subscribe({});
  await world.sim.advanceAsync(50_000);
  assert.deepEqual(
    [world.present, world.paths],
    [["ann"], ["stream", "alive"]],
  );
});

Deno.test("a page stays present if its answers to keep-alives are refused only later", async () => {
  await using world = await room();
  world.page().subscribe({});
  await world.pass(12_000);
  world.network = async (path, pass) =>
    path === "alive" ? new Response("", { status: 429 }) : await pass();
  for (const _ of numbers(40)) {
    await world.pass(1_000);
    assert.deepEqual(world.present, ["ann"]);
  }
});

Deno.test("a client that offers no answers stays present without them", async () => {
  await using world = await room();
  const response = await world.post("stream", {
    revision: 4,
    subscriptions: [{ type: "room", key: "1" }],
  });
  const text = response.text();
  await world.pass(40_000);
  assert.deepEqual(world.present, ["ann"]);
  world.apis[0].close();
  assert.doesNotMatch(await text, /data: "/);
});

Deno.test("another server keeps only a page present that may read the actor", async () => {
  await using world = await room(
    {},
    { authorize: ({ key }: any) => key === "1" },
  );
  for (const [key, present] of [["2", []], ["1", ["ann"]]]) {
    await world.post("alive", {
      stream: "other.stream",
      subscriptions: [{ type: "room", key }],
    });
    await world.pass(100);
    assert.deepEqual(world.present, present);
  }
});

Deno.test("the error of a stream that a proxy holds back names the cure", async () => {
  await using world = await room();
  world.network = () => new Promise(() => {});
  world.page().subscribe({});
  await world.pass(12_100);
  assert.match(
    world.clients[0].connection.getSnapshot().error.message,
    /proxy holds it back.*proxy_buffering off/,
  );
});

Deno.test("a page whose stream dies in silence has a new one within 15 s", async () => {
  await using world = await room({}, { presence: undefined });
  const { network } = world, page = world.page(), cut = world.cutter();
  page.subscribe({});
  await world.pass(10_001);
  cut();
  world.network = network;
  world.own.send({ type: "move" });
  await world.pass(11_000);
  assert.equal(page.getSnapshot().moves, 0);
  await world.pass(2_000);
  assert.equal(page.getSnapshot().moves, 1);
});

Deno.test("pagehide ends the stream, and pageshow opens it again", async () => {
  await using world = await room();
  world.page().subscribe({});
  for (
    const [type, present] of [["pagehide", []], ["pageshow", ["ann"]]] as const
  ) {
    await world.pass(100);
    dispatchEvent(new Event(type));
    await world.pass(12_000);
    assert.deepEqual(world.present, present);
  }
});

Deno.test("an outage of 5 s takes no page off the list", async () => {
  await using world = await room();
  const { network } = world, realRandom = Math.random;
  // The client's longest pauses.
  Math.random = () => 0;
  try {
    world.page().subscribe({});
    await world.pass(22_400);
    world.network = () => Promise.reject(new TypeError("No network"));
    world.apis.shift().close();
    await world.pass(5_000);
    world.network = network;
    for (const _ of numbers(40)) {
      await world.pass(250);
      assert.deepEqual(world.present, ["ann"]);
    }
  } finally {
    Math.random = realRandom;
  }
});
