import assert from "node:assert/strict";
import { createActor, createMachine } from "xstate";
import { Hub } from "../../../src/inspector/watch/hub.ts";
import {
  childOf,
  pool,
  type PoolEvent,
  startChild,
  startTree,
} from "../../../src/otp/mod.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";
import { inspected, lamp, traceOf } from "./viewers.ts";

const boom = new Error("the bulb broke", {
  cause: new TypeError("too hot", { cause: "mains" }),
});

Deno.test("a viewer's first frame has every row, parents before their children, and the earlier lifecycle changes", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  at.at("hall").send({ type: "boom", error: boom });
  await at.pass(60_000);
  const viewer = at.connect();
  await at.pass(0);
  const [frame] = viewer.take();
  assert.deepEqual(
    frame?.all?.map(({ name, kind, chart, status }) => ({
      name,
      kind,
      chart,
      status,
    })),
    [
      { name: "root", kind: "supervisor", chart: "app", status: "active" },
      { name: "hall", kind: "machine", chart: "lamp", status: "active" },
    ],
  );
  const [root, hall] = frame!.all!;
  assert.deepEqual([root?.parent, hall?.parent], [undefined, root?.id]);
  assert.deepEqual([hall?.value, hall?.tags], ["off", ["dark"]]);
  assert.equal(traceOf(frame?.lifecycle), "+root +hall !hall ~hall +hall");
});

Deno.test("a crash has its chain of causes, and restarts are counted", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const viewer = at.connect();
  await at.pass(1_000);
  viewer.take();
  const before = at.idAt("hall");
  const crashedAtMs = at.clock.nowMs();
  at.at("hall").send({ type: "boom", error: boom });
  await at.pass(100);
  const [frame] = viewer.take();
  const causes = ["the bulb broke", "too hot", "mains"];
  const hall = frame?.rows?.find(({ name }) => name === "hall");
  assert.deepEqual(frame?.gone, [before]);
  assert.equal(hall?.id, at.idAt("hall"));
  assert.equal(hall?.restarts, 1);
  assert.deepEqual(hall?.crash, { atMs: crashedAtMs, causes });
  assert.equal(traceOf(frame?.lifecycle), "!hall ~hall +hall");
  assert.deepEqual(frame?.lifecycle?.map(({ causes }) => causes), [
    causes,
    undefined,
    undefined,
  ]);
});

Deno.test("an actor waiting for its restart is shown as crashed, and can be restarted by hand", async () => {
  const intensity = { restarts: 0, withinMs: 1_000 };
  using at = inspected([{ id: "hall", logic: lamp, intensity }], {
    allow: { restart: true },
  });
  const id = at.idAt("hall");
  at.at("hall").send({ type: "boom", error: boom });
  const viewer = at.connect();
  await at.pass(0);
  const [frame] = viewer.take();
  const hall = frame?.all?.find(({ name }) => name === "hall");
  assert.deepEqual([hall?.id, hall?.status], [id, "error"]);
  assert.deepEqual(at.hub.act({ action: "restart", id }), { ok: true });
  await at.pass(100);
  const [next] = viewer.take();
  assert.deepEqual(next?.gone, [id]);
  assert.equal(
    next?.rows?.find(({ name }) => name === "hall")?.status,
    "active",
  );
});

Deno.test("without viewers nothing is inspected and no timer runs, before and after", async () => {
  using at = inspected([{ id: "hall", logic: lamp }]);
  const system = at.tree.root.system as unknown as {
    readonly _sendInspectionEvent: unknown;
  };
  const { _sendInspectionEvent: untouched } = system;
  const timers = at.clock.timersWaiting;
  for (let round = 0; round < 3; round++) {
    const viewers = [at.connect(), at.connect()];
    await at.pass(1_000);
    assert.equal(at.hub.watched, 2);
    assert.notEqual(system._sendInspectionEvent, untouched);
    viewers[0]?.viewing.close();
    await at.pass(1_000);
    assert.notEqual(system._sendInspectionEvent, untouched);
    viewers[1]?.viewing.close();
    viewers[1]?.viewing.close();
    await Promise.all(viewers.map(({ over }) => over));
    assert.equal(system._sendInspectionEvent, untouched);
    assert.equal(at.clock.timersWaiting, timers);
    assert.deepEqual([at.hub.viewers, at.hub.watched], [0, 0]);
  }
});

Deno.test("a restarted actor keeps its place among its siblings, for present and later viewers", async () => {
  using at = inspected([
    { id: "hall", logic: lamp },
    { id: "lamps", logic: pool({ logic: lamp }) },
    { id: "cellar", logic: lamp },
  ]);
  const members = ["b", "a"];
  for (const id of members) {
    at.at("lamps").send({ type: "pool.start", id, input: undefined });
  }
  const order = async () => {
    const viewer = at.connect();
    await at.pass(100);
    const [{ all = [] } = {}] = viewer.take();
    return all.map(({ name }) => name);
  };
  const before = ["root", "hall", "lamps", ...members, "cellar"];
  at.at("hall").send({ type: "boom", error: boom });
  assert.deepEqual(await order(), before);
  at.at("hall").send({ type: "boom", error: boom });
  await at.pass(100);
  assert.deepEqual(await order(), before);
  startChild(at.tree.root, { id: "attic", logic: lamp });
  await at.pass(100);
  assert.deepEqual(await order(), [...before, "attic"]);
});

Deno.test("unchanged rows are not sent again", async () => {
  using at = inspected([
    { id: "hall", logic: lamp },
    { id: "cellar", logic: lamp },
  ]);
  const viewer = at.connect();
  await at.pass(1_000);
  viewer.take();
  at.at("hall").send({ type: "press" });
  await at.pass(1_000);
  const frames = viewer.take();
  assert.deepEqual(
    frames.map(({ rows }) => rows?.map(({ name, value }) => [name, value])),
    [[["hall", "on"]]],
  );
  await at.pass(10_000);
  assert.deepEqual(viewer.take(), []);
});

Deno.test("of 5,000 members only those with a changed state are sent", async () => {
  const members = 5_000;
  using at = inspected([{ id: "lamps", logic: pool({ logic: lamp }) }]);
  const poolRef = at.at("lamps");
  const send = (event: PoolEvent<unknown, unknown>) => poolRef.send(event);
  for (let id = 0; id < members; id++) {
    send({ type: "pool.start", id: `${id}`, input: undefined });
  }
  const viewer = at.connect();
  await at.pass(1_000);
  assert.equal(viewer.take()[0]?.all?.length, members + 2);
  for (let id = 0; id < members; id++) {
    send({ type: "pool.send", id: `${id}`, event: { type: "heartbeat" } });
  }
  send({ type: "pool.send", id: "7", event: { type: "press" } });
  send({ type: "pool.stop", id: "8" });
  await at.pass(100);
  const [frame] = viewer.take();
  assert.deepEqual(
    frame?.rows?.map(({ name }) => name).sort(),
    ["7", "lamps"],
  );
  assert.equal(frame?.gone?.length, 1);
  assert.equal(at.hub.watched, members + 1);
});

Deno.test("existing actors are added a few at a time, and the first frame waits for all", async () => {
  using at = inspected([{ id: "lamps", logic: pool({ logic: lamp }) }]);
  const members = 1_000;
  const start = (id: number) =>
    at.at("lamps").send({ type: "pool.start", id: `${id}`, input: undefined });
  for (let id = 0; id < members; id++) start(id);
  const viewers = [at.connect(), at.connect()];
  assert(at.hub.watched < members / 2);
  at.at("lamps").send({ type: "pool.stop", id: "7" });
  start(members);
  viewers.push(at.connect());
  await at.pass(50);
  for (const viewer of viewers) {
    const [frame, ...more] = viewer.take();
    const names = frame?.all?.slice(2).map(({ name }) => name) ?? [];
    assert.equal(new Set(names).size, members);
    assert(!names.includes("7") && names.includes(`${members}`));
    assert.deepEqual(more, []);
  }
  for (const { viewing } of viewers) viewing.close();
  at.connect().viewing.close();
  assert.equal(at.clock.timersWaiting, 0);
});

Deno.test("a completed child stays visible as long as its parent keeps it", async () => {
  const brief = createMachine({
    initial: "lit",
    states: { lit: { on: { end: "out" } }, out: { type: "final" } },
  });
  const keeper = createMachine({
    initial: "keeping",
    states: {
      keeping: {
        invoke: { src: brief, id: "match" },
        on: { leave: "alone" },
      },
      alone: {},
    },
  });
  using at = inspected([{ id: "keeper", logic: keeper }]);
  const viewer = at.connect();
  await at.pass(100);
  const id = at.idAt("keeper/match");
  at.at("keeper/match").send({ type: "end" });
  await at.pass(100);
  const ended = viewer.take().flatMap(({ rows = [] }) => rows)
    .findLast((row) => row.id === id);
  assert.equal(ended?.status, "done");
  at.at("keeper").send({ type: "leave" });
  await at.pass(100);
  assert.deepEqual(viewer.take().flatMap(({ gone = [] }) => gone), [id]);
});

Deno.test("a program without supervisors is shown with all its actors", async () => {
  const clock = new VirtualClock();
  const inner = createMachine({
    id: "inner",
    invoke: { src: lamp as never, id: "lamp" },
  });
  const root = createActor(
    createMachine({ id: "outer", invoke: { src: inner, id: "inner" } }),
    { id: "program" },
  ).start();
  const hub = new Hub(childOf(root, "inner")!, { clock });
  const viewing = hub.open();
  const frame = JSON.parse((await viewing.next())!);
  assert.deepEqual(
    frame.all.map(({ name }: { name: string }) => name),
    ["program", "inner", "lamp"],
  );
  hub.close();
  root.stop();
});

Deno.test("lifecycle changes have the time of the actors' clock, frames that of the inspector's", async () => {
  const clock = new VirtualClock();
  const tree = startTree(lamp, {
    clock: {
      nowMs: () => 5,
      wallMs: () => 1_000_000,
      setTimeout: () => 0,
      clearTimeout: () => {},
    },
  });
  const hub = new Hub(tree.root, { clock });
  const viewing = hub.open();
  const frame = JSON.parse((await viewing.next())!);
  assert.equal(frame.lifecycle[0].atMs, 1_000_000);
  assert.equal(frame.atMs, clock.nowMs());
  hub.close();
  tree.stop();
});
