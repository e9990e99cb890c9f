/**
 * Code that wasn't written for a simulation either works, or gets a message that names the cause.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromPromise, spawnChild } from "xstate";
import { connect } from "../../src/client/mod.ts";
import { serve } from "../../src/serve/mod.ts";
import { SeededRandom } from "../../src/sim/mod.ts";
import { failureOf, machine, outputOf, shop, testOf } from "./shop.ts";

const lostAnswer = "seed 1; drop this 1ms after call bank #1";

/** Real timers that outlast any test, and are cleared at its end. */
function realTimers() {
  const timers: ReturnType<typeof setTimeout>[] = [];
  return {
    pause: () => new Promise((go) => timers.push(setTimeout(go, 3_600_000))),
    [Symbol.dispose]: () => timers.forEach((it) => clearTimeout(it)),
  };
}

Deno.test("a library that retries on a real timer is named in a failure and in a pass", async () => {
  using timers = realTimers();
  const retrying = (value?: string) =>
    shop({
      call: ({ call }) => (name, effect) =>
        call(name, effect).catch(timers.pause) as never,
      end: ({ eventually }) =>
        eventually(async ({ a }) => {
          const snapshot = await a.actor("order", "42").snapshot();
          assert.equal(snapshot.value, value ?? snapshot.value);
        }),
    });
  const message = await failureOf(retrying("paid"), { replay: lostAnswer });
  assert.match(message, /\n\nA real timer was still pending/);
  assert.doesNotMatch(message, /raise limitMs/);
  assert.match(
    await outputOf(retrying(), { faults: ["drop"], runs: 6 }),
    /A real timer was still pending/,
  );
});

Deno.test("a failure without faults is doubted only if a real timer remains", async () => {
  using timers = realTimers();
  assert.match(
    await failureOf(shop({ end: timers.pause })),
    /Does the test pass outside explore\? A real timer/,
  );
  assert.doesNotMatch(
    await failureOf(shop({ end: () => assert.fail("A real bug") })),
    /outside explore|real timer/,
  );
});

Deno.test("a limiter in a module's variable is named, with the kill that blocked it", async () => {
  let last: Promise<unknown> = Promise.resolve();
  const test = shop({
    isFixed: true,
    call: ({ call }) => (name, effect) => {
      const task = () => call(name, effect);
      return last = last.then(task, task);
    },
    end: ({ eventually }) =>
      eventually(async ({ a }) =>
        assert.equal((await a.actor("order", "42").snapshot()).value, "paid")
      ),
  });
  assert.match(
    await failureOf(test, { faults: ["kill"] }),
    /variables of modules.*limiter[^]*FAULT +kill/,
  );
});

Deno.test("a fake that all runs share is named", async () => {
  let runs = 0;
  const test = shop({ end: (it) => it.always(() => void assert(runs === 1)) });
  assert.match(
    await failureOf((start) => (runs++, test(start))),
    /left something behind.*fakes inside the test.*Math\.random/,
  );
});

Deno.test("children without an id repeat, and their steps can be replayed", async () => {
  const test = testOf((node, { call }) => {
    const upload = fromPromise(() => call("storage", () => {}).catch(() => {}));
    const states = { new: { after: { 10: "old" } }, old: {} };
    const actions = [
      spawnChild(upload),
      spawnChild(machine({ initial: "new", states })),
    ];
    node.spawn("uploads", machine({ on: { add: { actions } } }));
  }, async ({ request, eventually }) => {
    await request((node) => node.actor("uploads").ask({ type: "add" }));
    await eventually(() => {});
  });
  const replay = "seed 1; kill this 1ms after uploads/x after 10 ms #1";
  assert.match(await outputOf(test, { replay, runs: 1 }), /The replay passed/);
});

Deno.test("a client on cluster.clock outlives a kill of its server", async () => {
  const test = testOf((node, { world: { clock } }) => {
    const states = { open: { on: { pay: "paid" } }, paid: {} };
    node.host("order", machine({ initial: "open", states }));
    const view = ({ value }: { value: unknown }) => ({ value });
    const order = { events: ["pay"], authorize: () => true, view };
    node.api = serve(node, { order } as never, { clock });
  }, async (cluster) => {
    const client = connect("http://shop/api", {
      clock: cluster.clock,
      random: new SeededRandom(1),
      fetch: (url, init) =>
        cluster.request(({ api }) => api(new Request(url, init)), {
          retry: false,
        }),
    });
    const answer = await client.actor("order", "42")
      .ask({ type: "pay" }, { timeoutMs: 100_000 });
    await cluster.eventually(() => assert.equal(Object(answer).value, "paid"));
  });
  const replay = "seed 1; kill this 20000ms after order/42 pay #1";
  assert.match(await outputOf(test, { replay, runs: 3 }), /The replay passed/);
});
