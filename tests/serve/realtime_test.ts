// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";
import { moves, numbers, room } from "./room.ts";

for (const batches of [false, true]) {
  Deno.test(`events share a request only after an announcement (batches: ${batches})`, async () => {
    await using world = await room({ batches });
    await world.sim.settle(moves(world.page(), 5));
    assert.deepEqual(world.taken, numbers(5));
    assert.deepEqual(
      world.paths,
      batches ? ["send", "events", "events"] : Array(5).fill("send"),
    );
  });
}

Deno.test("a busy room doesn't take a repeated event for a new one", async () => {
  await using world = await room();
  world.network = async (_, pass) => {
    world.network = (_, pass) => pass();
    await pass();
    await moves(world.page(), 1_100);
    throw new TypeError("The answer was lost");
  };
  await world.sim.settle(world.page().send({ type: "move", n: -1 }));
  assert.deepEqual(world.taken, [-1, ...numbers(1_100)]);
});

Deno.test("a page waits at the limits of batches, and no call fails", async () => {
  const limits = { batchEvents: 3, eventsPerSecond: 10, unansweredEvents: 5 };
  await using world = await room({ batches: true, limits });
  const startMs = world.clock.nowMs();
  await world.sim.settle(moves(world.page(), 60));
  assert.deepEqual(world.taken, numbers(60));
  assert.ok(world.clock.nowMs() - startMs > 4_500);
});

for (const socket of [false, true]) {
  Deno.test(`a socket needs an announcement, and its headers a greeting (socket: ${socket})`, async () => {
    await using world = await room({ socket });
    const sent: string[] = [];
    let opened = 0;
    class Foreign extends EventTarget {
      constructor() {
        super();
        opened++;
        world.clock.setTimeout(() => {
          this.dispatchEvent(new Event("open"));
          this.dispatchEvent(new MessageEvent("message", { data: "{}" }));
        }, 1);
      }
      send = (text: string) => sent.push(text);
      close() {}
    }
    const page = world.page({
      WebSocket: Foreign,
      headers: { token: "secret" },
    });
    page.subscribe({});
    await world.sim.advanceAsync(1_500);
    await world.sim.settle(moves(page, 2));
    assert.deepEqual([opened, sent, world.taken], [Number(socket), [], [0, 1]]);
  });
}

for (const batches of [false, true]) {
  Deno.test(`a client whose events fall behind warns once, unless it has batches (${batches})`, async () => {
    await using world = await room({ batches });
    const { warn } = console, warnings: string[] = [];
    world.network = (_, pass) => world.sleep(100).then(pass);
    console.warn = (text) => warnings.push(text);
    try {
      const page = world.page();
      await world.sim.settle(moves(page, 8));
      assert.equal(warnings.length, 0);
      await world.sim.settle(moves(page, 30));
    } finally {
      console.warn = warn;
    }
    assert.deepEqual(
      warnings.map((text) => text.includes("batches: true")),
      batches ? [] : [true],
    );
  });
}

Deno.test("without the option, authorize runs once for each event, and sees those before it", async () => {
  const seen: number[] = [];
  await using world = await room(
    {},
    {
      authorize: async ({ snapshot }: any) =>
        seen.push((await snapshot()).context.moves) > 0,
    },
  );
  await world.sim.settle(moves(world.page(), 4));
  assert.deepEqual(seen, numbers(4));
  assert.equal((await world.post("events", {})).status, 404);
});

Deno.test("an open ask holds nothing up, even as a page's first call", async () => {
  await using world = await room({ batches: true });
  const page = world.page(), asked = page.ask({ type: "search" });
  page.send({ type: "cancel" });
  await world.pass(2_000);
  assert.equal(await Promise.race([asked, "open"]), "cancelled");
});

Deno.test("the id of an error repeats an event safely, also after later events", async () => {
  await using world = await room();
  const page = world.page(), { network } = world;
  const failed = async (n: number, fault: typeof network) => {
    world.network = fault;
    const error = await world.sim.settle<any>(
      page.send({ type: "move", n }, { timeoutMs: 100 }).catch((error: any) =>
        error
      ),
    );
    world.network = network;
    return { n, id: error.id };
  };
  const refused = await failed(
    -1,
    () => Promise.resolve(new Response("", { status: 401 })),
  );
  await world.sim.settle(moves(page, 2));
  const lost = await failed(
    -2,
    (_, pass) => pass().then(() => new Promise(() => {})),
  );
  await world.sim.settle(moves(page, 2));
  for (const { n, id } of [refused, lost, refused, lost]) {
    await world.sim.settle(page.send({ type: "move", n }, { id }));
  }
  assert.deepEqual(world.taken, [0, 1, -2, 0, 1, -1]);
});

for (const batches of [false, true]) {
  Deno.test(`an event that a crash cuts off is uncertain, and isn't repeated (batches: ${batches})`, async () => {
    await using world = await room({ batches });
    const page = world.page();
    await world.sim.settle(page.snapshot());
    await assert.rejects(world.sim.settle(page.send({ type: "crash" })), {
      code: "exit",
      isUncertain: true,
    });
    assert.deepEqual(world.taken, [NaN]);
  });
}

Deno.test("a batch that is too large or malformed is refused as a whole", async () => {
  await using world = await room({ batches: true, limits: { batchEvents: 2 } });
  const entry = (n: number) => [n, 0, 0, 0, { type: "move", n }];
  for (
    const [events, status] of [
      [[1, 2, 3].map(entry), 413],
      [[
        entry(1),
        entry(0),
      ], 400],
    ] as const
  ) {
    const response = await world.post("events", {
      type: "room",
      key: "1",
      lane: "first-lane",
      events,
    });
    assert.equal(response.status, status);
  }
  assert.deepEqual(world.taken, []);
});

Deno.test("the response to a batch ends at unreadBytes, and the client repeats the rest", async () => {
  let views = 0;
  await using world = await room({
    batches: true,
    limits: { unreadBytes: 25_000 },
  }, {
    // No view has a chunk that the client knows.
    view: () => ({ text: `${views++}`.padEnd(10).repeat(1_000) }),
  });
  const page = world.page(), sizes: number[] = [];
  await world.sim.settle(page.snapshot());
  world.network = async (_, pass) => {
    const response = await pass(), text = await response.text();
    sizes.push(Math.floor(text.length / 10_000));
    return new Response(text, response);
  };
  await world.sim.settle(
    Promise.all(numbers(8).map((n) => page.ask({ type: "move", n }))),
  );
  assert.deepEqual([sizes, world.taken], [[3, 3, 2], numbers(8)]);
});

Deno.test("a view that throws for a newcomer doesn't keep the page from becoming present", async () => {
  await using world = await room(
    {},
    { view: () => ({ length: world.present[0]!.length }) },
  ) as any;
  const page = world.page();
  page.subscribe({});
  await world.pass(3_000);
  assert.equal(page.getSnapshot().length, 3);
});

for (const socket of [false, true]) {
  const subscribed = async (limits: object) => {
    const world = await room({ batches: true, socket, limits });
    const page = world.page({ WebSocket: world.socketClass() });
    page.subscribe({});
    await world.pass(1_000);
    world.paths.length = 0;
    return [world, page] as const;
  };

  Deno.test(`an event that isn't plain data fails alone, not with its batch (socket: ${socket})`, async () => {
    const [made, page] = await subscribed({});
    await using world = made;
    const nested = (depth: number): unknown => depth ? [nested(depth - 1)] : 0;
    const fields = [{}, { $: 1 }, { a: nested(31) }, { a: nested(32) }, {}];
    const codes = await world.sim.settle(Promise.all(
      fields.map((more, n) =>
        page.send({ type: "move", n, ...more }).catch(({ code }: any) => code)
      ),
    ));
    assert.deepEqual(
      [codes, world.taken],
      [[undefined, "invalid", undefined, "invalid", undefined], [0, 2, 4]],
    );
  });

  Deno.test(`long ids don't make a batch too large (socket: ${socket})`, async () => {
    const [made, page] = await subscribed({ bodyBytes: 40_000 });
    await using world = made;
    const statuses: string[] = [];
    world.clients[0].connection.subscribe(({ status }: any) =>
      statuses.push(status)
    );
    await world.sim.settle(Promise.all(
      numbers(200).map((n) =>
        page.send({ type: "move", n }, { id: `${n}`.padEnd(250, "x") })
      ),
    ));
    assert.deepEqual([world.taken, statuses], [numbers(200), []]);
  });

  Deno.test(`no call fails while the events for several actors exceed a user's limits (socket: ${socket})`, async () => {
    const [made] = await subscribed({ eventsPerSecond: 10 });
    await using world = made;
    const pages = numbers(8).map((key) =>
      world.clients[0].actor("room", `${key}`)
    );
    await world.sim.settle(
      Promise.all(pages.flatMap((page) => [moves(page, 15), page.snapshot()])),
    );
    assert.equal(world.taken.length, 120);
  });
}

Deno.test("calls to a spawned actor wait at the limits of a socket, and each counts once", async () => {
  const limits = { eventsPerSecond: 2 }, taken: number[] = [];
  await using world = await room();
  const node = world.nodes[0]!;
  node.spawn(
    "till",
    createMachine({
      on: { move: { actions: ({ event }) => taken.push(event.n) } },
    }),
  );
  const till = {
    spawned: true,
    events: ["move"],
    authorize: () => true,
    view: () => ({}),
  };
  world.apis[0] = serve(node, { till } as any, {
    clock: world.clock,
    socket: true,
    publicSocket: true,
    limits,
  });
  world.page({ WebSocket: world.socketClass() });
  const page = world.clients[0].actor("till");
  page.subscribe({});
  await world.pass(1_000);
  const ask = (n: number, options?: object) =>
    page.ask({ type: "move", n }, options);
  const all = Promise.all(numbers(30).map((n) => ask(n)));
  const hurried = await world.sim.settle<any>(
    ask(30, { timeoutMs: 50 }).catch((error: unknown) => error),
  );
  assert.deepEqual([hurried.code, hurried.isUncertain], ["timeout", false]);
  await world.sim.settle(all);
  assert.deepEqual(taken.sort((a, b) => a - b), numbers(30));
  assert.equal(world.paths.includes("ask"), false);
});

Deno.test("a request for an upgrade that a proxy has stripped of a header gets a refusal", async () => {
  await using world = await room({ upgrade: Deno.upgradeWebSocket });
  for (
    const left of [{ connection: "upgrade" }, { "sec-websocket-key": "1" }]
  ) {
    const headers = { upgrade: "websocket", ...left } as any;
    const response = await world.apis[0](
      new Request("http://localhost/api/socket", { headers }),
    );
    assert.equal(response.status, 404);
  }
});

Deno.test("a client gives up a stream with an endless line", async () => {
  await using world = await room();
  world.network = () =>
    Promise.resolve(
      new Response(
        ReadableStream.from(numbers(3).map(() => new Uint8Array(2 ** 24))),
        {
          headers: { "content-type": "text/event-stream" },
        },
      ),
    );
  world.page().subscribe({});
  await world.pass(10);
  assert.match(
    world.clients[0].connection.getSnapshot().error.message,
    /more than 33554432 characters/,
  );
});
