/** What a viewer of a node learns of crashes, restarts and senders. */
import assert from "node:assert/strict";
import { nodeOf, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { MemoryStore } from "rookery/durable";
import { type AnyActorRef, createMachine, fromPromise, sendTo } from "xstate";
import { PastEntries } from "../../../src/inspector/page/timeline/past_entries.ts";
import { Hub } from "../../../src/inspector/watch/hub.ts";
import { sessionIdOf } from "../../../src/otp/mod.ts";
import { callWatchers } from "../../../src/xstate/watched_calls.ts";
import { frameOf, TestViewer } from "../watch/viewers.ts";

async function viewed() {
  const sim = simulation({ seed: 1 });
  const node = await sim.settle(
    startNode({
      topologies: {},
      warnings: false,
      durable: { store: new MemoryStore() },
    }, sim.host("10.0.0.1")),
  );
  const hub = new Hub(node.root, { clock: sim.clock });
  return {
    sim,
    node,
    hub,
    firstFrame: () => sim.settle(frameOf(hub.open())),
    async [Symbol.asyncDispose]() {
      hub.close();
      await sim.settle(node.stop());
    },
  };
}

const jamming = createMachine({
  invoke: { id: "motor", src: createMachine({}) },
  on: { jam: { actions: () => assert.fail("Jam") } },
});

Deno.test("handled rejections displace no crash report, on the node or in an open page", async () => {
  await using scene = await viewed();
  const { sim, node } = scene, till = node.spawn("till", jamming);
  const src = fromPromise(() => Promise.reject(new Error("Not yet")));
  const poller = node.spawn(
    "poller",
    createMachine({
      initial: "idle",
      states: {
        idle: { on: { poll: "polling" } },
        polling: { invoke: { src, onError: "idle" } },
      },
    }),
  );
  till.send({ type: "jam" });
  await sim.advanceAsync(1_100);
  for (let n = 0; n < 80; n++) {
    // Two bursts exceed both limits: that per second, and that of all reports.
    if (n === 40) await sim.advanceAsync(1_100);
    poller.send({ type: "poll" });
    await sim.advanceAsync(1);
  }
  till.send({ type: "jam" });
  const { crashes = [] } = await scene.firstFrame();
  const page = new PastEntries(2);
  for (const crash of crashes) page.add([crash]);
  assert.equal(crashes.length, 2 + 32);
  assert.deepEqual(page.all.map(({ path }) => path.split("/")[1]), [
    "till",
    "poller",
    "poller",
    "till",
  ]);
});

Deno.test("a row counts the restarts with its supervisor, but none from before its first start", async () => {
  await using scene = await viewed();
  const { sim, node } = scene;
  const desk = node.supervisor("desk", {
    intensity: { restarts: 2, withinMs: 60_000 },
  });
  const jamThrice = async () => {
    for (let n = 0; n < 3; n++) {
      node.actor("printer").send({ type: "jam" });
      await sim.advanceAsync(100);
    }
    const { all = [] } = await scene.firstFrame();
    // A machine is no supervisor, so what it invokes inherits no restarts.
    assert.equal(all.find(({ name }) => name === "motor")?.restarts, 0);
    return ["desk", "printer", "scale", "later"].map((name) =>
      all.find((row) => row.name === name)?.restarts
    );
  };
  desk.spawn("printer", jamming);
  desk.spawn("scale", jamming);
  assert.deepEqual(await jamThrice(), [1, 3, 1, undefined]);
  desk.spawn("later", jamming);
  assert.deepEqual(await jamThrice(), [2, 6, 2, 1]);
});

Deno.test("each event through a handle is counted once with its sender, and a key counts as its type", async () => {
  await using scene = await viewed();
  const { sim, node, hub } = scene;
  const taker = createMachine({
    on: {
      "*": { actions: () => {} },
      pass: {
        actions: ({ self }) =>
          void nodeOf(self).actor("printer").send({ type: "passed" }),
      },
    },
  });
  const types = ["room", "board", "order"], names = ["printer", ...types];
  node.spawn("printer", taker);
  node.host("room", taker, { store: false });
  node.host("board", taker, { store: { everyMs: 1_000 } });
  node.host("order", taker);
  for (const name of names) {
    const handle = (self: Pick<AnyActorRef, "system">) =>
      name === "printer"
        ? nodeOf(self).actor(name)
        : nodeOf(self).actor(name, "1");
    const src = fromPromise(async ({ self }) => {
      await handle(self).ask({ type: "ask" });
      await handle(self).ask({ type: "awaited" });
    });
    node.spawn(
      `${name}-till`,
      createMachine({
        initial: "idle",
        on: { hire: { actions: () => void node.spawn("clerk", taker) } },
        states: {
          idle: { on: { pay: "paying" } },
          paying: {
            entry: [
              sendTo(({ self }) => handle(self).ref as AnyActorRef, {
                type: "sendTo",
              }),
              ({ self }) => void handle(self).send({ type: "send" }),
            ],
            invoke: { src },
          },
        },
      }),
    );
  }
  const viewer = new TestViewer(hub.open());
  await sim.advanceAsync(1_000);
  viewer.viewing.configure({
    selected: sessionIdOf(node.root),
    messages: true,
  });
  await sim.advanceAsync(1_000);
  // It waits for a name that a till then spawns, but that till hasn't sent it.
  node.actor("clerk").send({ type: "early" });
  node.actor("room-till").send({ type: "hire" });
  for (const name of names) node.actor(`${name}-till`).send({ type: "pay" });
  for (const type of types) node.actor(type, "2").send({ type: "pass" });
  await sim.advanceAsync(3_000);

  const frames = viewer.take();
  const rows = new Map(
    frames.flatMap(({ all = [], rows = [] }) => [...all, ...rows]).map((
      row,
    ) => [row.id, row]),
  );
  /** The name of the user's actor that has this id, or has invoked it. */
  const nameOf = (id = ""): string | undefined => {
    const row = rows.get(id), parent = rows.get(row?.parent ?? "");
    return parent?.name === "actors" ? row!.name : parent && nameOf(parent.id);
  };
  const arrows = frames.flatMap(({ messages }) => messages?.counts ?? [])
    .filter(({ from, type }) => nameOf(from) && !type.startsWith("xstate."))
    .map(({ from, to, type, count }) =>
      `${nameOf(from)} ${nameOf(to)} ${type} ${count}`
    );
  assert.deepEqual(
    arrows.sort(),
    [
      ...names.flatMap((name) =>
        ["ask", "awaited", "send", "sendTo"].map((type) =>
          `${name}-till ${name} ${type} 1`
        )
      ),
      ...types.map((type) => `${type} printer passed 1`),
    ].sort(),
  );
  const watchers = callWatchers.size;
  hub.close();
  assert.equal(callWatchers.size, watchers - 1);
});

Deno.test("a viewer changes nothing about a handle that a program can copy or compare", async () => {
  await using scene = await viewed();
  const { sim, node, hub } = scene;
  let till!: AnyActorRef;
  node.spawn(
    "till",
    createMachine({ entry: ({ self }) => void (till = self) }),
  );
  const handles = () => {
    const calls = nodeOf(till);
    return [calls.actor("till"), calls.actor("room", "1"), calls.group("all")];
  };
  const plain = handles();
  hub.open().configure({ selected: sessionIdOf(node.root), messages: true });
  await sim.advanceAsync(1_000);
  const watched = handles();
  assert.notEqual(watched[0]!.send, plain[0]!.send, "the viewer sees calls");
  assert.deepEqual(structuredClone(watched), structuredClone(plain));
  assert.deepEqual(watched, plain);
  for (const handle of watched) assert.equal(handle.send, handle.send);
});

Deno.test("a viewer doesn't break a mock of `node.actor` that always returns the same handle", async () => {
  await using scene = await viewed();
  const { sim, node, hub } = scene;
  let till!: AnyActorRef, rings = 0;
  node.spawn(
    "till",
    createMachine({
      entry: ({ self }) => void (till = self),
      on: { ring: { actions: () => void rings++ } },
    }),
  );
  hub.open().configure({ selected: sessionIdOf(node.root), messages: true });
  await sim.advanceAsync(1_000);
  const real = node.actor("till"), send = () => void rings++;
  const mock = { name: "till", send };
  for (const handle of [real, mock]) {
    Object.assign(node, { actor: () => handle });
    nodeOf(till).actor("till").send({ type: "ring" });
    nodeOf(till).actor("till").send({ type: "ring" });
  }
  await sim.advanceAsync(1_000);
  assert.equal(rings, 4);
  assert.equal(mock.send, send);
  for (const handle of [real, { ref: till }]) {
    Object.assign(node, { actor: () => handle });
    nodeOf(till).actor("till").ref.send({ type: "ring" });
  }
  await sim.advanceAsync(1_000);
  assert.equal(rings, 6);
});
