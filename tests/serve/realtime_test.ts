// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

/** A room in memory behind two handlers, and pages whose requests pass `network`. */
async function room(options: object = {}) {
  const sim = simulation({ seed: 1 }), { clock } = sim.host("10.0.0.9");
  const node = await sim.settle(
    startNode<any>({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const clients: { close(): void }[] = [];
  const world = {
    sim,
    clock,
    taken: [] as number[],
    present: [] as string[],
    paths: [] as string[],
    servers: 1,
    network: (_path: string, pass: () => Promise<Response>) => pass(),
    page(more: object = {}) {
      const client = connect<any>("http://localhost/api", {
        clock,
        fetch(url, init) {
          const path = url.split("/").at(-1)!;
          const api = apis[world.paths.push(path) % world.servers]!;
          return world.network(path, () => api(new Request(url, init)));
        },
        ...more,
      });
      clients.push(client);
      return client.actor("room", "1") as any;
    },
    async [Symbol.asyncDispose]() {
      for (const client of clients) client.close();
      await sim.settle(node.stop());
    },
  };
  const machine = createMachine({
    on: {
      move: { actions: ({ event }) => void world.taken.push(event.n) },
      "rookery.presence": {
        actions: ({ event }) => void (world.present = event.present),
      },
    },
  });
  node.host("room", machine, { store: false });
  const exposed = {
    events: ["move"],
    authorize: () => true,
    presence: () => "ann",
    view: () => ({}),
  };
  const apis = [0, 1].map(() =>
    serve(node, { room: exposed } as any, { clock, ...options })
  );
  return world;
}

const numbers = (length: number) => Array.from({ length }, (_, n) => n);

const moves = (page: any, count: number) =>
  Promise.all(numbers(count).map((n) => page.send({ type: "move", n })));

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

for (const servers of [1, 2]) {
  Deno.test(`a page that is cut off leaves within 15 s (servers: ${servers})`, async () => {
    await using world = await room();
    world.servers = servers;
    let isCut = false;
    world.network = async (path, pass) => {
      if (isCut) return await new Promise(() => {});
      const response = await pass();
      if (path !== "stream") return response;
      const link = new TransformStream({
        transform: (chunk, to) => void (isCut || to.enqueue(chunk)),
      });
      return new Response(response.body!.pipeThrough(link), response);
    };
    world.page().subscribe({});
    for (const _ of numbers(41)) {
      await world.sim.advanceAsync(1_000);
      assert.deepEqual(world.present, ["ann"]);
    }
    isCut = true;
    await world.sim.advanceAsync(15_000);
    assert.deepEqual(world.present, []);
  });
}

Deno.test("a page whose answers to keep-alives are refused keeps its stream, and stays present", async () => {
  await using world = await room();
  world.network = async (path, pass) =>
    path === "alive" ? new Response("", { status: 403 }) : await pass();
  world.page().subscribe({});
  await world.sim.advanceAsync(50_000);
  assert.deepEqual([world.present, world.paths], [["ann"], [
    "stream",
    "alive",
  ]]);
});
