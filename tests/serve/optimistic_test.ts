/**
 * Optimistic edits and prerendered snapshots: what the trial of edits doesn't reach.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic, prerendered } from "rookery/client";
import { LANES_MAX } from "../../src/protocol/messaging/lanes.ts";
import { moves, numbers, room } from "./room.ts";
import { deposit, served } from "./world.ts";

const move = { type: "move" };
const edited = (actor: any): any =>
  optimistic(actor, ({ moves }: any): any => ({ moves: moves + 1 }));
const offline = () => Promise.reject(new TypeError("Failed to fetch"));
const rendered = { moves: 7, status: "active", possibleEvents: ["move"] };

/** Collects the changes of `moves`, as a Svelte component gets them. */
function follow(store: any): (number | undefined)[] {
  const seen: (number | undefined)[] = [];
  store.subscribe((view: any) =>
    (seen.length === 0 || seen.at(-1) !== view?.moves) && seen.push(view?.moves)
  );
  return seen;
}

Deno.test("an actor that has subscribers can be edited at once, and shows no prediction itself", async () => {
  await using world = await room();
  const actor = world.page();
  actor.subscribe({});
  await world.pass(100);
  const shown = edited(actor), seen = follow(shown);
  assert.equal(edited(actor), shown);
  const sent = shown.send(move), predicted = shown.getSnapshot();
  assert.deepEqual(
    [seen, predicted.unconfirmed, actor.getSnapshot().moves],
    [[0, 1], 1, 0],
  );
  assert.equal(predicted.texts, actor.getSnapshot().texts);
  assert(predicted.can(move));
  await world.sim.settle(sent);
  world.own.send(move);
  await world.pass(500);
  assert.deepEqual(seen, [0, 1, 2]);
  const before = shown.getSnapshot();
  world.own.send({ type: "keep" });
  await world.pass(5_000);
  assert.equal(shown.getSnapshot(), before);
});

Deno.test("edits, predictions and prerendered snapshots have the types of their actor", async () => {
  await using world = await served();
  const actor = world.client().actor("account", "1");
  const shown = optimistic(
    actor,
    ({ context }, edit) =>
      edit.type === "deposit"
        ? { context: { ...context, cents: context.cents + edit.cents } }
        : undefined,
  );
  const store = prerendered(shown, { ...await world.settle(actor.snapshot()) });
  const sent = shown.send(deposit);
  assert.equal(
    shown.getSnapshot()?.context.cents satisfies number | undefined,
    5,
  );
  assert.equal(
    store.getSnapshot()?.unconfirmed satisfies number | undefined,
    0,
  );
  await world.settle(sent);
  // @ts-expect-error: the actor has no such event
  await assert.rejects(world.settle(shown.send({ type: "steal" })), {
    code: "forbidden",
    actor: "account/1",
    event: "steal",
  });
  await assert.rejects(shown.send({ ...deposit, cents: NaN }), TypeError);
  assert.equal(shown.getSnapshot()?.unconfirmed, 0);
  // @ts-expect-error: the context is no text
  optimistic(actor, () => ({ context: "" }));
  // @ts-expect-error: fields are missing
  assert.throws(() => prerendered(actor, {}), /prerendered needs/);
  assert.throws(() => optimistic(actor, undefined!), /and a function/);
  assert.throws(() => edited(world.client().actor("till")), /with a key/);
});

for (const mayRead of [true, false]) {
  Deno.test(`an edit without a subscriber leaves no stream open; may read: ${mayRead}`, async () => {
    await using world = await room(
      {},
      { authorize: ({ operation }: any) => mayRead || operation === "send" },
    );
    const shown = edited(world.page());
    await world.sim.settle(shown.send(move));
    await world.pass(5_000);
    assert.equal(shown.getSnapshot()?.moves, mayRead ? 1 : undefined);
    assert.equal(world.clients[0].connection.getSnapshot().status, "idle");
  });
}

Deno.test("an edit at which the machine throws isn't retried", async () => {
  await using world = await room({ batches: true });
  const shown = edited(world.page()), seen = follow(shown);
  await world.pass(100);
  await assert.rejects(world.sim.settle(shown.send({ type: "crash" })), {
    code: "exit",
  });
  await world.pass(30_000);
  assert.deepEqual([world.taken, seen], [[NaN], [undefined, 0, 1, 0]]);
});

Deno.test("a prediction that throws is reported once, and its edit and all others go on", async () => {
  await using world = await room();
  using made = new DisposableStack();
  const reports: unknown[] = [], failure = new Error("no prediction");
  made.adopt(console.error, (original) => console.error = original);
  console.error = (_, error) => reports.push(error);
  const shown = optimistic(world.page(), (view: any, { n }: any): any => {
    if (n === 2) throw failure;
    return { moves: view.moves + 1 };
  });
  const seen = follow(shown);
  await world.pass(100);
  world.network = (_, pass) => world.sleep(100).then(pass);
  const sent = moves(shown, 4);
  assert.equal(seen.at(-1), 3);
  await world.sim.settle(sent);
  await world.pass(500);
  assert.deepEqual([seen, reports], [[undefined, 0, 1, 2, 3, 4], [failure]]);
});

Deno.test("an async prediction is reported once for each edit, also if it rejects", async () => {
  await using world = await room();
  using made = new DisposableStack();
  const reports: string[] = [];
  made.adopt(console.error, (original) => console.error = original);
  console.error = (_, error) => reports.push(String(error));
  const shown = optimistic(
    world.page(),
    (_: any, { n }: any): any =>
      n === 1
        ? Promise.reject(new Error("late"))
        : Promise.resolve({ moves: 9 }),
  );
  const seen = follow(shown);
  await world.pass(100);
  await world.sim.settle(moves(shown, 3));
  await world.pass(500);
  assert.equal(seen.at(-1), 3);
  assert.deepEqual(reports, Array(3).fill("TypeError: predict can't be async"));
});

for (const ending of ["network", "reconnect", "close"]) {
  Deno.test(`edits wait offline, until: ${ending}`, async () => {
    await using world = await room({ batches: true });
    const shown = edited(world.page()), { network } = world;
    shown.subscribe({});
    await world.pass(100);
    world.network = offline;
    const sent = moves(shown, 2).catch(({ code }) => code);
    await world.pass(ending === "network" ? 3_600_000 : 60_000);
    assert.equal(shown.getSnapshot().unconfirmed, 2);
    world.clients[0][ending]?.();
    world.network = network;
    assert.equal(
      await world.sim.settle(sent) === "closed",
      ending !== "network",
    );
    await world.pass(20_000);
    const view = shown.getSnapshot(), count = ending === "network" ? 2 : 0;
    assert.deepEqual(
      [view.moves, view.unconfirmed, world.taken.length],
      [count, 0, count],
    );
  });
}

Deno.test("5,000 edits wait and arrive in order, and one more is refused", async () => {
  await using world = await room({ batches: true });
  const shown = edited(world.page()), { network } = world;
  shown.subscribe({});
  await world.pass(100);
  world.network = offline;
  const sent = moves(shown, 5_000);
  await assert.rejects(shown.send(move), {
    code: "unavailable",
    isUncertain: false,
    actor: "room/1",
  });
  await world.pass(40_000);
  assert.equal(shown.getSnapshot().moves, 5_000);
  world.network = network;
  await world.sim.settle(sent);
  await world.sim.settle(shown.send({ type: "move", n: 5_000 }));
  assert.deepEqual(world.taken, numbers(5_001));
});

Deno.test("a room that has forgotten clients takes the retry of a later edit, but not of one that it may have had", async () => {
  await using world = await room({ batches: true });
  const [early, late] = numbers(2).map(() => edited(world.page())),
    { network } = world;
  for (const each of [early, late]) each.subscribe({});
  await world.pass(100);
  world.network = (_, pass) => pass().then(offline);
  const forgotten = early.send({ type: "move", n: 1 }).catch((
    { isUncertain }: any,
  ) => isUncertain);
  await world.pass(10);
  world.network = offline;
  await world.sim.settle(
    Promise.all(
      numbers(LANES_MAX + 1).map((n) =>
        world.own.answer(
          { type: "cancel" },
          { id: `${n}` },
          { shows: 0, step: [`lane ${n}`, null, 1, 0, 1, 0, 0] },
        )
      ),
    ),
  );
  await world.pass(130_000);
  const sent = late.send({ type: "move", n: 2 });
  await world.pass(10_000);
  world.network = network;
  await world.sim.settle(sent);
  assert.deepEqual(
    [await world.sim.settle(forgotten), world.taken],
    [true, [
      1,
      2,
    ]],
  );
});

Deno.test("a client that closes before the view with its edit has arrived keeps its snapshot", async () => {
  await using world = await room({ limits: { updateMs: 1_000 } });
  const shown = edited(world.page()), seen = follow(shown);
  await world.pass(100);
  await world.sim.settle(moves(shown, 4));
  world.clients[0].close();
  await world.pass(5_000);
  assert.deepEqual(seen, [undefined, 0, 1, 2, 3, 4]);
  assert(world.clients[0].actor("room", "1").getSnapshot().moves < 4);
});

Deno.test("a malformed retry is refused", async () => {
  await using world = await room({ batches: true });
  const target = { type: "room", key: "1" }, lane = "abcde";
  for (const edit of [null, [-1, ""], [1], [1, "x".repeat(25)]]) {
    const place = { lane, n: 1, keep: 1, attempt: 1, edit };
    const events = [[1, 0, 0, 8, move, "", "id", edit]];
    assert.equal(
      (await world.post("send", { ...target, event: move, place })).status,
      400,
    );
    assert.equal(
      (await world.post("events", { ...target, lane, events })).status,
      400,
    );
  }
  assert.deepEqual(world.taken, []);
});

for (
  const [name, sourceOf] of Object.entries({
    "an actor": (actor: any) => actor,
    "an optimistic actor": edited,
  })
) {
  Deno.test(`a server that renders ${name} makes no request, and keeps nothing for its next user`, async () => {
    await using world = await room();
    const source = sourceOf(world.page()),
      store = prerendered<any>(source, rendered);
    store.subscribe(() => {}).unsubscribe();
    await world.pass(5_000);
    assert(store.getSnapshot().can(move));
    assert.deepEqual([source.getSnapshot(), world.paths], [undefined, []]);
  });

  Deno.test(`the prerendered snapshot of ${name} outlasts an outage, but not a logout`, async () => {
    let mayRead = true;
    await using world = await room({}, { authorize: () => mayRead });
    const source = sourceOf(world.page()), { network } = world;
    const start = () => follow(prerendered<any>(source, rendered));
    world.network = offline;
    const early = start();
    await world.pass(20_000);
    assert.deepEqual(early, [7]);
    world.network = network;
    await world.pass(20_000);
    const late = start();
    await world.pass(100);
    mayRead = false;
    world.clients[0].reconnect();
    await world.pass(1_000);
    const refused = start();
    await world.pass(100);
    assert.deepEqual(
      [early, late, refused],
      [[7, 0, undefined], [7, 0, undefined], [7, undefined]],
    );
  });
}

Deno.test("a prediction that changes its view is reported, and leaves no trace of a refused edit", async () => {
  await using world = await room();
  using made = new DisposableStack();
  const reports: string[] = [], actor = world.page();
  made.adopt(console.error, (original) => console.error = original);
  console.error = (_, error) => reports.push(error.name);
  const shown: any = optimistic(
    actor,
    ({ texts }: any) => void texts.push("a"),
  );
  const props = { ...rendered, texts: [] };
  prerendered(shown, props as any).subscribe({});
  await world.pass(100);
  assert(!Object.isFrozen(props.texts));
  await assert.rejects(world.sim.settle(shown.send({ type: "add" })), {
    code: "forbidden",
  });
  assert.deepEqual(
    [shown.getSnapshot().texts, actor.getSnapshot().texts, reports],
    [[], [], ["TypeError"]],
  );
});

for (const batches of [false, true]) {
  for (const status of [200, 404, 405, undefined]) {
    const fault = status
      ? `a proxy's page with status ${status}`
      : "an identify that throws";
    Deno.test(`${fault} fails an edit only while the stream works; batches: ${batches}`, async () => {
      let isDown = false;
      const identify = () => isDown ? assert.fail("no session store") : "ann";
      await using world = await room({ batches, identify });
      const shown = edited(world.page());
      world.network = (_, pass) =>
        isDown && status
          ? Promise.resolve(new Response("<html>", { status }))
          : pass();
      shown.subscribe({});
      await world.pass(100);
      isDown = true;
      world.apis.shift().close();
      await world.pass(100);
      const sent = moves(shown, 3).catch(({ code }) => code);
      await world.pass(5_000);
      isDown = false;
      await world.sim.settle(sent);
      assert.deepEqual(world.taken, [0, 1, 2]);
      await world.pass(2_000);
      isDown = true;
      await assert.rejects(world.sim.settle(shown.send(move)), {
        code: status ? "invalid" : "internal",
      });
    });
  }
}

Deno.test("an edit that gets through brings back a view that an expired token has cost", async () => {
  let user: string | null = null;
  await using world = await room({ identify: () => user });
  const shown = edited(world.page()), seen = follow(shown);
  await world.pass(100);
  user = "ann";
  await world.sim.settle(shown.send(move));
  await world.pass(100);
  assert.deepEqual(seen, [undefined, 1]);
});

Deno.test("an edit from an observer of the connection leaves no stream open", async () => {
  await using world = await room();
  const shown = edited(world.page()), { connection } = world.clients[0];
  connection.subscribe(({ status }: any) =>
    status === "connecting" && shown.send(move)
  );
  await world.sim.settle(shown.send(move));
  await world.pass(5_000);
  assert.deepEqual(
    [world.taken.length, connection.getSnapshot().status],
    [2, "idle"],
  );
});
