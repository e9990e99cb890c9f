/** What becomes of the things that a replica holds in a new life of its database, and what counts as a rewind. */
import assert from "node:assert/strict";
import { type DurableStore, fromDurable, MemoryStore } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import type { Append, StoredActor } from "../../src/ports/store.ts";
import { VirtualClock } from "../../src/sim/mod.ts";
import { intercepted } from "../support/store_link.ts";
import { Fleet } from "./fleet.ts";
import { RewindingStore } from "./rewinding_store.ts";
import { TestNode, type TypeOptions } from "./world.ts";

const order = createMachine(
  {
    id: "order",
    initial: "open",
    states: {
      open: { on: { pay: "shipping", cancel: "over" } },
      shipping: { invoke: { src: "ship", onDone: "over" } },
      over: { type: "final" },
    },
  },
  { actors: { ship: fromDurable("ship") } },
);

const ship = createMachine({
  id: "ship",
  initial: "packing",
  states: {
    packing: {
      invoke: { src: fromPromise(() => Promise.resolve()), onDone: "sent" },
    },
    sent: { type: "final" },
  },
});

type Holds = (method: string, given: unknown[]) => boolean;

/** Connected nodes whose calls of the store, and whose deliveries, can be held up. */
function setUp() {
  const clock = new VirtualClock(),
    past = new RewindingStore(),
    nodes: TestNode[] = [];
  const pause = () =>
    new Promise<void>((resolve) => clock.setTimeout(resolve, 10));
  function start(
    name: string,
    machine: typeof order | typeof ship,
    options: TypeOptions = {},
  ) {
    const link = { holds: (() => false) as Holds };
    const held = async <Value>(
      method: string,
      given: unknown[],
      call: () => Promise<Value>,
    ) => {
      while (link.holds(method, given)) await pause();
      return await call();
    };
    const node = new TestNode({
      name,
      process: name,
      clock,
      machines: [machine],
      options,
      store: intercepted(
        past.connection(),
        (call, method, given) => held(String(method), given, call),
      ),
      peers: () => nodes,
      deliver: (to, batch) =>
        held("deliver", [batch], () => to.host.receive(batch)),
    });
    nodes.push(node);
    const rewinds = () =>
      node.published.filter((type) => type === "store_rewound").length;
    return Object.assign(link, { node, rewinds });
  }
  const has = (type: string, status: string) =>
    past.accepted.some((append) =>
      append.id.startsWith(type) && append.status === status
    );
  const until = async (holds: () => boolean) =>
    assert.ok(await clock.runUntilAsync(holds, 30_000), `${holds}`);
  return { clock, past, start, has, until };
}

const storeCalls: Holds = (method) => method !== "deliver";
const nothing: Holds = () => false;

for (const signal of ["start", "result"]) {
  Deno.test(`a child's ${signal} is sent again if the step that confirmed it is lost`, async () => {
    const { clock, past, start, has, until } = setUp();
    const a = start("a", order), b = start("b", ship);
    await clock.advanceAsync(2_000);
    const [sender, receiver] = signal === "start" ? [a, b] : [b, a];
    const isSent = () =>
      signal === "start" ? has("order", "active") : has("ship", "done");
    const isReceived = () =>
      signal === "start" ? has("ship", "active") : has("order", "done");
    let writes = 0;
    sender.holds = (method) => method !== "deliver" && isSent();
    receiver.holds = (method) => {
      if (isSent()) writes ||= past.writes;
      return isReceived() && method !== "deliver";
    };
    void a.node.ask("order/1", { type: "pay" });
    await until(isReceived);
    await clock.advanceAsync(100);
    past.goBack(past.writes - writes);
    assert.ok(isSent() && !isReceived());
    sender.holds = nothing;
    await clock.advanceAsync(1_000);
    receiver.holds = nothing;
    await until(() => has("order", "done"));
  });
}

for (const waitsIn of ["network", "mailbox"]) {
  Deno.test(`the start of a child that waits in the ${waitsIn} is dropped if its parent's step is lost`, async () => {
    const { clock, past, start, has } = setUp();
    const a = start("a", order), b = start("b", ship);
    await clock.advanceAsync(2_000);
    const { writes } = past;
    b.holds = storeCalls;
    a.holds = (method) =>
      has("order", "active") && (method !== "deliver" || waitsIn === "network");
    void a.node.ask("order/1", { type: "pay" });
    await clock.advanceAsync(100);
    assert.ok(has("order", "active"));
    a.holds = (method) => method !== "deliver" || waitsIn === "network";
    past.goBack(past.writes - writes);
    b.holds = nothing;
    await clock.advanceAsync(1_000);
    a.holds = storeCalls;
    await clock.advanceAsync(20_000);
    assert.deepEqual([has("ship", "active"), b.rewinds()], [false, 0]);
  });
}

Deno.test("an actor that was read as done is not deleted in a life in which it isn't", async () => {
  const { clock, past, start, has, until } = setUp();
  const a = start("a", order, { deleteDoneAfterMs: 0 });
  await clock.settle(a.node.ask("order/1", { type: "cancel" }));
  await clock.advanceAsync(10);
  const store = a.node.replica.access.withinLife(a.node.replica.access.store);
  assert.equal((await store.load("order/1"))?.seq, 1);
  a.holds = (method) => method === "load";
  const refused = assert.rejects(
    a.node.host.deleteDone(clock.wallMs()),
    /restarted or replaced/,
  );
  await clock.advanceAsync(10);
  past.goBack(0);
  await until(() => a.node.replica.access.life === 1);
  a.holds = nothing;
  await clock.settle(refused);
  await assert.rejects(store.load("order/1"), /restarted or replaced/);
  assert.ok(!has("order", "deleted"));
});

Deno.test("a new life makes subscribers read again, and tells them of no loss", async () => {
  const { clock, past, start } = setUp(), a = start("a", order);
  await clock.advanceAsync(1_000);
  const watch = a.node.host.watch("order/1", 0, 20_000);
  past.goBack(0);
  assert.deepEqual(await clock.settle(watch), { type: "done" });
});

/** Only `b` loses a write, and it doesn't notice that for this time. `c` starts meanwhile. */
async function rewindsAfter(silentMs: number) {
  const { clock, past, start } = setUp();
  const a = start("a", ship), b = start("b", order);
  await clock.advanceAsync(2_100);
  await clock.settle(b.node.ask("order/1", { type: "cancel" }));
  b.holds = storeCalls;
  past.goBack(1);
  const c = start("c", ship);
  await clock.advanceAsync(silentMs);
  b.holds = nothing;
  await clock.advanceAsync(15_000);
  const { about } = (await past.present.renewLease("", "")).find(({ id }) =>
    id.startsWith("b")
  )!;
  assert.doesNotMatch(about, /witnesses/);
  return [a, b, c].map(({ rewinds }) => rewinds());
}

Deno.test("a replica that has started after a loss doesn't report it", async () => {
  assert.deepEqual(await rewindsAfter(2_000), [1, 1, 0]);
});

Deno.test("a replica that returns after its lease has run out reports its loss alone", async () => {
  assert.deepEqual(await rewindsAfter(60_000), [0, 1, 0]);
});

/** A node whose store passes the rows from `load` through `change`. */
async function withLoad(change: (row: StoredActor) => StoredActor) {
  let appends = 0;
  const store: DurableStore = intercepted(
    new MemoryStore(),
    async (call, method, [batch]) => {
      if (method === "append") appends += (batch as Append[]).length;
      const result = await call();
      return method === "load" && result
        ? change(result as StoredActor)
        : result;
    },
  );
  const fleet = new Fleet(false, store), [a] = await fleet.several(1);
  return { fleet, a, appends: () => appends };
}

for (const work of ["note", "listen"]) {
  Deno.test(`a store whose load returns a wrong stamp gets an error, and few appends (${work})`, async () => {
    const { fleet, a, appends } = await withLoad((row) => ({
      ...row,
      head: { ...row.head!, stamp: "wrong" },
    }));
    const job = a.node.actor("job", "1");
    await fleet.sim.settle(job.ask({ type: work }));
    await fleet.pass(60_000);
    // Another writer makes a holder load the row too.
    const row = (await fleet.store.load("job/1"))!;
    await fleet.store.append([{
      ...row,
      id: "job/1",
      status: "active",
      value: "",
      commit: undefined,
      steps: [],
    }]);
    await assert.rejects(
      fleet.sim.settle(job.ask({ type: "note" })),
      ({ cause }: Error) =>
        /load has returned the stamp "wrong"/.test(`${cause}`),
    );
    await fleet.pass(60_000);
    assert.ok(appends() <= 4, `${appends()} appends`);
    assert.deepEqual(a.reported("store_rewound"), []);
  });
}

Deno.test("an outdated row from load is no rewind", async () => {
  let stale: StoredActor | undefined;
  const { fleet, a } = await withLoad((row) => stale ?? row);
  const add = () =>
    fleet.sim.settle(a.node.actor("counter", "1").ask({ type: "add" }));
  await add();
  const first = await fleet.store.load("counter/1");
  await add();
  const latest = (await fleet.store.load("counter/1"))!;
  stale = first;
  // Another writer makes the node load the row.
  await fleet.store.append([{
    ...latest,
    id: "counter/1",
    status: "active",
    value: "",
    commit: undefined,
    steps: [],
  }]);
  await assert.rejects(
    add(),
    ({ cause }: Error) => /cache or a standby/.test(`${cause}`),
  );
  stale = undefined;
  assert.ok(await add() >= 3);
  assert.deepEqual(a.reported("store_rewound"), []);
});
