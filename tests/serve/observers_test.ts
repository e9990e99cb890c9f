// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine, emit } from "xstate";
import { observedCluster } from "../support/observed_cluster.ts";

const room = createMachine({
  context: { n: 0 },
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
  on: {
    say: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        emit(({ context }) => ({ type: "said", n: context.n })),
      ],
    },
  },
});

async function page() {
  const world = await observedCluster(1, 2, {
    room: {
      spawned: true,
      events: ["say", "close"],
      authorize: () => true,
      view: {
        snapshot: ({ context }: any) => context,
        emitted: { said: ({ n }: any) => ({ n }) },
      },
    },
  });
  const page = world.page("ann", () => world.servers[1]!);
  const actor = page.client.actor("room");
  function subscribe() {
    const seen: unknown[] = [];
    actor.subscribe({
      next: ({ n }: any) => seen.push(n),
      error: ({ code }: any) => seen.push(code),
      complete: () => seen.push("complete"),
    });
    return seen;
  }
  function listen() {
    const heard: unknown[] = [];
    actor.on("said", ({ n }: any) => heard.push(n), {
      onMissed: () => heard.push("missed"),
      onComplete: () => heard.push("complete"),
    });
    return heard;
  }
  async function tell(...types: string[]) {
    for (const type of types) {
      await world.pass(1_000);
      node.actor("room").send({ type });
    }
    await world.pass(1_000);
  }
  const { node } = world.servers[0]!;
  return { ...world, page, actor, node, subscribe, listen, tell };
}

Deno.test("a page learns within 5 s that its actor is gone, and goes on with the next", async () => {
  await using world = await page();
  const { node, pass, tell } = world;
  let own = node.spawn("room", room);
  const seen = world.subscribe(), heard = world.listen();
  await tell("say");
  own.stop();
  await pass(4_000);
  own = node.spawn("room", room);
  await pass(60_000);
  assert.deepEqual(seen.splice(0), [0, 1, 0]);
  own.stop();
  await pass(5_200);
  assert.deepEqual(seen, ["unavailable"]);
  assert.equal(world.actor.error.code, "unavailable");
  node.spawn("room", room);
  await tell("say");
  assert.deepEqual(seen, ["unavailable", 0, 1]);
  assert.deepEqual(heard, [1, "missed", "missed", 1]);
});

for (const end of ["on the server", "by the page"]) {
  Deno.test(`observers in a page get nothing after an actor is finished ${end}`, async () => {
    await using world = await page();
    world.node.spawn("room", room);
    const seen = world.subscribe(), heard = world.listen();
    await world.tell("say");
    if (end === "on the server") await world.tell("close");
    else await world.sim.settle(world.actor.ask({ type: "close" }));
    await world.pass(100);
    assert.equal(world.page.client.connection.getSnapshot().status, "idle");
    world.node.spawn("room", room);
    const later = world.subscribe();
    await world.tell("say");
    assert.deepEqual(seen, [0, 1, 1, "complete"]);
    assert.deepEqual(heard, [1, "complete"]);
    assert.deepEqual(later, [0, 1]);
  });
}

Deno.test("a listener in a page goes on with an actor that starts again after its end", async () => {
  await using world = await page();
  world.node.spawn("room", room, { restart: "permanent" });
  const seen = world.subscribe(), heard = world.listen();
  await world.tell("say", "close", "say");
  assert.deepEqual(seen, [0, 1, 1, "complete"]);
  assert.deepEqual(heard, [1, "missed", 1]);
});

Deno.test("a listener that begins while its page is offline gets nothing of what the others catch up on", async () => {
  await using world = await page();
  world.node.spawn("room", room);
  const first = world.listen();
  await world.tell("say");
  world.page.isOffline = true;
  world.page.cut();
  await world.tell("say");
  world.page.isOffline = false;
  const second = world.listen();
  await world.sim.settle(world.actor.send({ type: "say" }));
  await world.pass(100);
  assert.deepEqual([first, second], [[1, 2, 3], [3]]);
});

Deno.test("a listener that unsubscribes twice takes no events from another", async () => {
  await using world = await page();
  world.node.spawn("room", room);
  const heard = world.listen();
  const { unsubscribe } = world.actor.on("said", () => {});
  unsubscribe();
  unsubscribe();
  await world.tell("say");
  assert.deepEqual(heard, [1]);
});

Deno.test("calls don't wait for a listener that has left before the server knew of it", async () => {
  await using world = await page();
  world.node.spawn("room", room);
  world.actor.on("said", () => {}).unsubscribe();
  const asked = world.actor.ask({ type: "say" }, { timeoutMs: 1_000 });
  assert.equal((await world.sim.settle<any>(asked)).n, 1);
});

Deno.test("a new listener hears of no gap if its client closes", async () => {
  await using world = await page();
  const heard = world.listen();
  world.page.client.close();
  await world.pass(6_000);
  assert.deepEqual(heard, []);
});

for (
  const [name, type, waitMs, due] of [
    ["replaces another catches up in its place", "said", 0, [2, 3]],
    ["follows one of another type is new", "other", 0, [3]],
    ["follows another in a later turn is new", "said", 1, [3]],
  ] as const
) {
  Deno.test(`a listener that ${name}`, async () => {
    await using world = await page();
    world.node.spawn("room", room);
    const old = world.actor.on(type, () => {});
    await world.tell("say");
    world.page.isOffline = true;
    world.page.cut();
    await world.tell("say");
    old.unsubscribe();
    if (waitMs) await world.pass(waitMs);
    const heard = world.listen();
    world.page.isOffline = false;
    await world.sim.settle(world.actor.send({ type: "say" }));
    await world.pass(2_000);
    assert.deepEqual(heard, due);
  });
}

Deno.test("listeners that replace each other hear of a gap if none is registered within 5 s", async () => {
  await using world = await page();
  world.page.isOffline = true;
  const told: number[] = [];
  for (let n = 0; n < 4; n++) {
    const { unsubscribe } = world.actor.on("said", () => {}, {
      onMissed: () => told.push(n),
    });
    await world.pass(2_000);
    unsubscribe();
  }
  assert.deepEqual(told, [2]);
});

Deno.test("calls don't wait for a listener that replaces a registered one", async () => {
  await using world = await page();
  world.node.spawn("room", room);
  const old = world.actor.on("said", () => {});
  await world.pass(1_000);
  const heard = world.listen();
  old.unsubscribe();
  await world.sim.settle(
    world.actor.send({ type: "say" }, { timeoutMs: 1_000 }),
  );
  await world.pass(6_000);
  assert.deepEqual(heard, [1]);
});

Deno.test("a new listener of a quiet actor is registered beside a running subscription", async () => {
  await using world = await page();
  world.node.spawn("room", room);
  world.subscribe();
  await world.pass(1_000);
  const heard = world.listen();
  await world.tell("say");
  assert.deepEqual(heard, [1]);
});

for (
  const [name, type, isFirst, due] of [
    ["hears of a gap if the event was still due", "said", false, ["missed", 2]],
    ["doesn't get the event again", "said", true, [1, 2]],
    ["hears of no gap for an event of another type", "other", false, []],
  ] as const
) {
  Deno.test(`a listener that another replaces during an event ${name}`, async () => {
    await using world = await page();
    world.node.spawn("room", room);
    const heard: unknown[] = [], onMissed = () => heard.push("missed");
    let said = 0;
    const listen = () =>
      world.actor.on(type, () => heard.push(said), { onMissed });
    let old = isFirst ? listen() : undefined;
    world.actor.on("said", () => {
      if (said > 1) return;
      old!.unsubscribe();
      listen();
    }, { onMissed });
    old ??= listen();
    await world.pass(1_000);
    while (++said <= 2) await world.tell("say");
    assert.deepEqual(heard, due);
  });
}
