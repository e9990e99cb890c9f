import assert from "node:assert/strict";
import { type DurableStore, MemoryStore, SqliteStore } from "rookery/durable";
import { inspectSystem } from "rookery/inspector";
import { createMachine, fromCallback, setup } from "xstate";
import { findOldest, listStuck } from "../../src/durable/operate/census.ts";
import { waitingOf } from "../../src/durable/operate/waiting.ts";
import { retryOf } from "../../src/durable/operate/retry.ts";
import {
  BreakableStore,
  hostOrders,
  stuckOrder,
} from "../support/stuck_orders.ts";
import { Replicas } from "./replicas.ts";

async function historyOf(
  store: DurableStore,
  id: string,
): Promise<Record<string, unknown>[]> {
  return (await store.history(id, { limit: 100 })).toReversed().map((
    { event },
  ) => JSON.parse(event));
}

Deno.test("an actor says what it waits for, also to a node that doesn't host it", async () => {
  await using replicas = new Replicas();
  const { sim } = replicas, store = new BreakableStore();
  const host = await replicas.start(store),
    caller = await replicas.start(store);
  hostOrders(host);
  for (
    const [key, type] of ["quote", "cool", "print", "print", "pay"].entries()
  ) {
    await sim.settle(host.actor("order", `${key}`).ask({ type }));
  }
  await store.addMisfit("order/5", "order/0");
  await sim.advanceAsync(120_000);
  const expected = [
    /^event Waits for the event "pay", "print", "cool" or "quote"$/,
    /^timer Waits for the timer "cooling", which fires in 3 d, or for the event "pay"$/,
    new RegExp(
      `^work Waits for "print", which started on ${host.name} 2 min ago$`,
    ),
    /^limit Waits for the limit of "print", whose queue it joined 2 min ago$/,
    /^retry Retries "charge" in \d+ min, after attempt 1 of 3 failed: no <b>bank<\/b>$/,
    /^version .* stored version 1: The state "draft" no longer exists/,
    /^nothing .* doesn't exist$/,
  ];
  for (const [key, pattern] of expected.entries()) {
    const waiting = await sim.settle(caller.actor("order", `${key}`).waiting());
    assert.match(`${waiting.for} ${waiting.text}`, pattern);
  }
  assert.equal(await store.load("order/6"), undefined);
  const cooling = (await store.load("order/1"))!;
  assert.match(
    waitingOf("order/1", cooling, cooling.dueAtMs! + 600_000).text,
    /^Waits for a node .* due 10 min ago$/,
  );
  store.isBroken = true;
  host.actor("order", "0").send({ type: "cool" });
  assert.equal(
    (await sim.settle(host.actor("order", "0").waiting())).text,
    "Waits for the store, which fails: disk on fire",
  );
  store.isBroken = false;
  replicas.kill(host);
});

Deno.test("work that never ends doesn't hide the events that an actor waits for", async () => {
  await using replicas = new Replicas();
  const { sim } = replicas, node = await replicas.start();
  const actions = () => {};
  node.host(
    "ticket",
    setup({ actors: { feed: fromCallback(() => {}) } }).createMachine({
      invoke: { src: "feed" },
      on: { approve: { actions } },
    }),
  );
  node.host("log", createMachine({ on: { "*": { actions } } }));
  const texts = [];
  for (const type of ["ticket", "log"]) {
    await sim.settle(node.actor(type, "1").create(undefined));
    texts.push((await sim.settle(node.actor(type, "1").waiting())).text);
  }
  assert.deepEqual(texts, [
    `Waits for "feed", which started on ${node.name} 1 s ago, or for the event "approve"`,
    "Waits for an event",
  ]);
});

Deno.test("failed attempts are in the history, and can be retried before and after they park the actor", async () => {
  await using replicas = new Replicas();
  const { sim, store } = replicas,
    node = await replicas.start(),
    bank = { isOpen: false };
  hostOrders(node, bank);
  const order = node.actor("order", "17");
  const stuck = (): ReturnType<typeof listStuck> =>
    listStuck(store, { type: "order", limit: 9 });
  await sim.settle(order.ask({ type: "pay" }));
  await sim.advanceAsync(1_000);
  const [first] = await stuck();
  await store.append([
    retryOf("order/17", (await store.load("order/17"))!, first!.changedAtMs)!,
  ]);
  await sim.advanceAsync(3 * 3_600_000);
  assert.equal((await sim.settle(order.waiting())).for, "operator");
  assert.deepEqual((await stuck()).map(({ changedAtMs }) => changedAtMs), [
    first!.changedAtMs,
  ]);
  bank.isOpen = true;
  await sim.settle(order.retry());
  await sim.settle(order.result());
  const history = (await historyOf(store, "order/17")).slice(2, -1);
  assert.deepEqual(history[0], {
    type: "rookery.failed",
    name: "charge",
    attempt: 1,
    error: "no <b>bank</b>",
  });
  assert.deepEqual(
    history.map(({ type, attempt = "" }) =>
      `${type}${attempt}`.replace("rookery.", "")
    ),
    ["failed1", "retried", "failed1", "failed2", "parked3", "retried"],
  );
  assert.deepEqual(await stuck(), []);
});

Deno.test("endless attempts leave the events in the history", async () => {
  await using replicas = new Replicas();
  const { sim, store } = replicas, node = await replicas.start();
  node.host("order", stuckOrder({ isOpen: false }), {
    work: { charge: { attempts: Infinity, pauseMs: 100, pauseMsMax: 100 } },
  });
  await sim.settle(node.actor("order", "1").ask({ type: "pay" }));
  await sim.advanceAsync(30_000);
  const history = await historyOf(store, "order/1");
  assert.deepEqual(
    [history[1], history.at(-1)!.attempt],
    [{ type: "pay" }, 256],
  );
});

Deno.test("a recovery is in the history once, and the work has a new node and start", async () => {
  await using replicas = new Replicas();
  const { sim, store } = replicas,
    first = await replicas.start(),
    second = await replicas.start();
  hostOrders(first);
  await sim.settle(first.actor("order", "1").ask({ type: "print" }));
  await sim.advanceAsync(10_000);
  const before = await sim.settle(first.actor("order", "1").waiting());
  hostOrders(second);
  replicas.kill(first);
  await sim.advanceAsync(90_000);
  const after = await sim.settle(second.actor("order", "1").waiting());
  assert(before.for === "work" && after.for === "work");
  assert.equal(after.node, second.name);
  assert(after.sinceMs! > before.sinceMs! + 10_000);
  assert.deepEqual((await historyOf(store, "order/1")).slice(2), [{
    type: "rookery.recovered",
    from: first.name,
    by: second.name,
  }]);
  replicas.kill(second);
});

Deno.test("the oldest actor of each state is found beyond the first page, and notes don't make it younger", async () => {
  const folder = await Deno.makeTempDir();
  for (const given of [new MemoryStore(), new SqliteStore(`${folder}/a.db`)]) {
    await using store = given;
    await store.open();
    await store.append(Array.from({ length: 4_500 }, (_, n) => {
      const value = n % 2 ? "odd" : "even", step = { event: "{}", value };
      const steps = [
        { ...step, atMs: 9_000 - n },
        { ...step, atMs: 9_999, isNote: true } as const,
      ];
      return {
        id: `order/${1_000 + n}`,
        seq: 0,
        state: "{}",
        status: "active",
        value,
        dueAtMs: null,
        writer: "",
        commit: undefined,
        steps,
      };
    }));
    const { actors, isComplete } = await findOldest(store, "order");
    assert.deepEqual(
      [actors.map(({ id }) => id), isComplete],
      [[
        "order/5498",
        "order/5499",
      ], true],
    );
  }
  await Deno.remove(folder, { recursive: true });
});

Deno.test("inspectSystem shows the durable actors of a node, and changes none unless allowed", async () => {
  await using replicas = new Replicas();
  const node = await replicas.start();
  hostOrders(node);
  await replicas.sim.settle(node.actor("order", "1").ask({ type: "pay" }));
  await replicas.sim.advanceAsync(100);
  const inspector = inspectSystem(node.root, {
    token: false,
    allow: { restart: true },
  });
  const post = (body: object): Promise<Response> =>
    inspector(
      new Request("http://localhost/inspector/durable", {
        method: "POST",
        headers: { "content-type": "application/json", host: "localhost" },
        body: JSON.stringify(body),
      }),
    );
  const [{ counts }] = await (await post({ what: "types" })).json();
  assert.deepEqual(counts, [{
    status: "active",
    value: "paying",
    count: 1,
    failing: 1,
  }]);
  assert.equal((await post({ what: "delete", id: "order/1" })).status, 403);
  inspector.close();
});
