/**
 * What shows or uses the end of a hosted function that has failed. `steps_failed_trial_test.ts` states the rule.
 *
 * @module
 */
import assert from "node:assert/strict";
import { problemsOf } from "rookery";
import { connect } from "rookery/client";
import { fromDurable, fromSteps, logOf } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine, spawnChild, toPromise } from "xstate";
import { Run } from "../../src/explore/run.ts";
import { testOf } from "../explore/shop.ts";
import { Replicas } from "./replicas.ts";
import { Shop } from "./steps_shop.ts";

const declined = { message: "Card declined", code: "declined" };

function saga(error: unknown = Object.assign(new Error(), declined)): Shop {
  return new Shop(async ({ step }) => {
    try {
      await step("pay", () => Promise.reject(error), { attempts: 1 });
    } catch (thrown) {
      await step("void", () => {});
      throw thrown;
    }
  });
}

Deno.test("a function that has compensated fails at once, and pages nobody", async () => {
  await using shop = saga();
  const node = await shop.open({ attempts: Infinity }), { sim } = shop;
  const failed = () => sim.settle(node.list("ship", { state: "failed" }));
  assert.deepEqual((await failed()).actors, []);
  const ship = await shop.create(node), startMs = sim.clock.nowMs();
  await assert.rejects(sim.settle(ship.result()), declined);
  assert(sim.clock.nowMs() - startMs < 1_000);
  await assert.rejects(sim.settle(toPromise(ship.ref)), declined);

  const { status, value, error } = Object(await sim.settle(ship.snapshot()));
  assert.deepEqual(
    [status, value, error.code],
    ["error", "failed", "declined"],
  );
  await assert.rejects(sim.settle(ship.ask({ type: "go" })), {
    code: "exit",
  });
  const waiting = await sim.settle(ship.waiting());
  assert.equal(waiting.for, "nothing");
  assert.match(waiting.text, /^Has failed: Card declined. The step "pay"/);
  const [row] = (await failed()).actors;
  assert.deepEqual([row!.status, row!.state], ["done", "failed"]);
  const [last] = await shop.store.history("ship/1", { limit: 1 });
  assert.deepEqual(
    [last!.value, JSON.parse(last!.event).type],
    ["failed", "rookery.failed"],
  );

  await sim.advanceAsync(20 * 60_000);
  assert.deepEqual(await sim.settle(problemsOf(node)), []);
  const types = shop.events.map(({ type }) => type);
  assert.deepEqual(types.filter((it) => /crash|susp|warn/.test(it)), []);
});

Deno.test("functions that fail are counted, and a node warns if none succeeds", async () => {
  await using shop = saga();
  const node = await shop.open(), { sim } = shop;
  for (let n = 0; n < 20; n++) {
    await sim.settle(node.actor("ship", `${n}`).create());
    await sim.advanceAsync(10_000);
  }
  const problems = await sim.settle(problemsOf(node));
  assert.deepEqual(problems.map(({ severity, text }) => [severity, text]), [
    ["warning", "fails each time: Card declined"],
  ]);
});

Deno.test("result() rejects with any value that the function has thrown", async () => {
  for (const thrown of ["no", { code: 402 }, null, undefined]) {
    await using shop = new Shop(() => Promise.reject(thrown));
    const ship = await shop.create(await shop.open());
    assert.deepEqual(
      await shop.sim.settle(Promise.allSettled([ship.result()])),
      [
        { status: "rejected", reason: thrown },
      ],
    );
  }
});

Deno.test("an error that is too large to store is replaced by its reason", async () => {
  const large = Object.assign(new Error("No"), { body: "x".repeat(300_000) });
  await using shop = new Shop(() => Promise.reject(large));
  const ship = await shop.create(await shop.open());
  await assert.rejects(shop.sim.settle(ship.result()), { message: "No" });
  assert((await shop.store.load("ship/1"))!.state.length < 10_000);
});

Deno.test("a bug parks the function, also after its compensation", async () => {
  for (const Bug of [TypeError, ReferenceError]) {
    await using shop = saga(new Bug("no price"));
    const ship = await shop.create(await shop.open({ attempts: 1 }));
    await assert.rejects(shop.sim.settle(ship.result()), {
      code: "parked",
      message: /ship\/1 .* parked: .*no price/,
    });
    assert.equal(shop.reported("actor_crashed").length, 1);
  }
});

Deno.test("a result that can't be stored parks the function, also after its compensation", async () => {
  await using shop = new Shop(({ step }) =>
    step("large", () => "x".repeat(5_000_000)).finally(() =>
      step("undo", () => {})
    )
  );
  const ship = await shop.create(await shop.open());
  await assert.rejects(shop.sim.settle(ship.result()), { code: "parked" });
});

for (const isSaved of [false, true]) {
  Deno.test(`result() of a ${isSaved ? "saved" : "durable"} machine rejects once it is parked, and waits again after a retry`, async () => {
    await using shop = new Replicas();
    const node = await shop.start(), { sim } = shop;
    let hasBug = true;
    const check = assign(() => hasBug ? assert.fail("no bank") : {});
    node.host(
      "order",
      createMachine({
        initial: "open",
        states: {
          open: { after: { 10: { target: "paid", actions: check } } },
          paid: { type: "final" },
        },
        output: 7,
        on: { poke: { actions: () => {} } },
      }),
      isSaved ? { store: { everyMs: 100 } } : {},
    );
    const order = node.actor("order", "1");
    await sim.settle(order.ask({ type: "poke" }));
    const waited = assert.rejects(order.result(), { code: "parked" });
    await sim.advanceAsync(20 * 60_000);
    await sim.settle(waited);
    await assert.rejects(sim.settle(order.result()), {
      message: isSaved ? /no bank. Send it an event/ : /no bank. Call retry/,
    });
    hasBug = false;
    await sim.settle(isSaved ? order.ask({ type: "poke" }) : order.retry());
    assert.equal(await sim.settle(order.result()), 7);
  });
}

Deno.test("deleteDoneAfterMs deletes a function that has failed, with its steps", async () => {
  await using shop = saga();
  const node = await shop.start();
  node.host("ship", shop.logic, { deleteDoneAfterMs: 120_000 });
  const ship = await shop.create(node, "ship", 1_000);
  const outcomes = await shop.outcomes("ship/1");
  assert(await outcomes() > 0);
  await shop.sim.advanceAsync(240_000);
  await assert.rejects(shop.sim.settle(ship.result()), { code: "noproc" });
  assert.equal(await outcomes(), 0);
});

Deno.test("the parent of a function that has failed gets its error", async () => {
  await using shop = saga();
  const node = await shop.open(), { sim } = shop;
  const parent = (onError: object) =>
    createMachine({
      initial: "booking",
      states: {
        booking: { invoke: { src: fromDurable("ship"), ...onError } },
        failed: { type: "final" },
      },
      output: ({ context }) => context.code,
    });
  const actions = assign(({ event }) => ({ code: event.error.code }));
  node.host("careful", parent({ onError: { target: "failed", actions } }));
  const guard = () => false;
  node.host("picky", parent({ onError: { target: "failed", guard } }));
  const careful = await shop.create(node, "careful", 5_000);
  assert.equal(await sim.settle(careful.result()), "declined");
  assert.deepEqual(await shop.store.list({ type: "ship", limit: 9 }), []);

  const picky = await shop.create(node, "picky", 20 * 60_000);
  await assert.rejects(sim.settle(picky.result()), {
    code: "parked",
    message: /Card declined/,
  });
  const [child] = await shop.store.list({ type: "ship", limit: 9 });
  await assert.rejects(
    sim.settle(node.actor("ship", child!.id.slice("ship/".length)).retry()),
    /Handle it with onError in picky\/1/,
  );
});

Deno.test("a child whose parent has no onError is parked, and its retry lets the parent go on", async () => {
  let isSoldOut = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    await step("pay", shop.work("pay"));
    if (isSoldOut) throw new Error("Sold out");
  });
  const node = await shop.open(), { sim } = shop;
  node.host(
    "account",
    createMachine(
      {
        entry: spawnChild("ship"),
        initial: "open",
        states: {
          open: { on: { "xstate.done.actor.*": "closed" } },
          closed: { type: "final" },
        },
        output: 7,
      },
      { actors: { ship: fromDurable("ship") } },
    ),
  );
  const account = await shop.create(node, "account", 20 * 60_000);
  assert.equal((await shop.store.counts("account"))[0]!.status, "active");
  const [child] = await shop.store.list({ type: "ship", limit: 9 });
  assert.equal(child!.status, "parked");
  isSoldOut = false;
  await sim.settle(node.actor("ship", child!.id.slice("ship/".length)).retry());
  assert.equal(await sim.settle(account.result()), 7);
  assert.deepEqual(shop.ran, ["pay"]);
});

for (const [badMs, status] of [[60_000, "active"], [1_200_000, "parked"]]) {
  Deno.test(`a function that throws before it is back at its finished steps is ${status} after ${badMs} ms`, async () => {
    let hasKey = true;
    await using shop: Shop = new Shop(async ({ step }) => {
      if (!hasKey) throw new Error("CARRIER_KEY is not set");
      await step("pay", shop.work("pay"));
      return await step("ship", shop.work("ship", 5_000));
    });
    const old = await shop.open(), { sim } = shop;
    await shop.create(old, "ship", 1_000);
    shop.kill(old);
    hasKey = false;
    const ship = (await shop.open()).actor("ship", "1");
    await sim.advanceAsync(Number(badMs));
    assert.equal((await shop.store.counts("ship"))[0]!.status, status);
    hasKey = true;
    if (status === "parked") await sim.settle(ship.retry());
    await sim.advanceAsync(120_000);
    assert.equal(await sim.settle(ship.result()), "ship");
    assert.deepEqual(shop.ran, ["pay", "ship", "ship"]);
  });
}

Deno.test("a function from which a deployment has removed an early step can still fail", async () => {
  let isOld = true;
  await using shop: Shop = new Shop(async ({ step }) => {
    if (isOld) await step("log", shop.work("log"));
    await step("stock", shop.work("stock", 5_000));
    throw new Error("Sold out");
  });
  const old = await shop.open();
  await shop.create(old, "ship", 1_000);
  shop.kill(old);
  isOld = false;
  const ship = (await shop.open()).actor("ship", "1");
  await shop.sim.advanceAsync(120_000);
  await assert.rejects(shop.sim.settle(ship.result()), { message: "Sold out" });
});

Deno.test("a loop over the log of a function ends when that fails", async () => {
  await using shop = new Replicas();
  const node = await shop.start(), { sim } = shop;
  const talk = fromSteps(async ({ step, self }) => {
    await step("say", async () => {
      await logOf(self, "words").pipe(["hello"]);
      await new Promise<void>((done) => sim.clock.setTimeout(done, 1_000));
    });
    throw new Error("Censored");
  });
  node.host("talk", talk, { logs: { words: { pipedBy: "talk" } } });
  const actor = node.actor("talk", "1");
  await sim.settle(actor.create());
  const words = Object(actor).log("words").follow({ untilEnd: true });
  await assert.rejects(sim.settle(Array.fromAsync(words)), { code: "failed" });
});

Deno.test("a client learns that a function has failed, but not why", async () => {
  await using shop = saga();
  const node = await shop.open(), { sim } = shop;
  await shop.create(node, "ship", 1_000);
  const ship = { events: [], authorize: () => true, view: () => ({}) };
  const api = serve(
    node,
    { ship },
    { identify: () => "ann", clock: sim.clock },
  );
  const client = connect("http://localhost/api", {
    fetch: (url, init) => api(new Request(url, init)),
    clock: sim.clock,
  });
  const seen = await sim.settle(Object(client).actor("ship", "1").snapshot());
  assert.equal(Object(seen).status, "error");
  assert.doesNotMatch(JSON.stringify(seen), /declined/);
});

Deno.test("explore takes a bug in a function for a fault, but not a failure", async () => {
  for (const Thrown of [Error, TypeError]) {
    const trip = fromSteps(() => Promise.reject(new Thrown("Sold out")));
    const test = testOf(
      (node) => node.host("trip", trip, { work: { trip: { attempts: 1 } } }),
      async ({ request, eventually }) => {
        await request((node) => node.actor("trip", "1").create());
        await eventually(() => {});
      },
    );
    const run = await new Run({ seed: 1, faults: [] }, 120_000).play(test);
    assert.equal(run.failure !== undefined, Thrown === TypeError);
  }
});
