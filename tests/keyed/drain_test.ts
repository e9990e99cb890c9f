// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { MemoryStore, refTo } from "rookery/durable";
import { assign, createMachine, fromPromise, setup } from "xstate";
import { DRAIN_MS_MAX } from "../../src/keyed/drain.ts";
import { connecting } from "../support/sim_distribution.ts";
import { add, keysUpTo, Nodes, room } from "./rooms.ts";

/**
 * A host with keys, and a second node that has just begun to host them, over links of 300 ms. Each state fills a message, so
 * each key takes a round trip.
 */
async function slowHandover(all: Nodes, count: number, settings = () => ({})) {
  const old = await all.host(room, {}, { ...connecting(), ...settings() });
  const next = await all.start({ ...connecting(), ...settings() });
  await all.until(() => next.nodes().length === 1);
  const keys = keysUpTo(count),
    keep = { type: "keep", value: "x".repeat(140_000) };
  await all.settle(
    Promise.all(keys.map((key) => old.actor("room", key).ask(keep))),
  );
  const begin = () => {
    all.sim.network.setConditions({ delayMsMin: 300, delayMsMax: 300 });
    next.host("room", room, { store: false });
  };
  return { old, next, keys, begin };
}

/** A machine whose promise never ends. */
function endless(log: (what: string) => void) {
  const work = fromPromise(({ signal }) => {
    log("starts");
    signal.addEventListener("abort", () => log("is aborted"));
    return new Promise(() => {});
  });
  return setup({ actors: { work } }).createMachine({ invoke: { src: "work" } });
}

Deno.test("after 5 s only keys go on: spawned actors stop, and durable ones are released", async () => {
  await using all = new Nodes();
  const store = new MemoryStore(), { clock } = all.sim, log: string[] = [];
  const { old, next, keys, begin } = await slowHandover(
    all,
    25,
    () => ({ durable: { store } }),
  );
  let beganMs = Infinity;
  const logAs = (who: string) => (what: string) => {
    const seconds = Math.floor((clock.nowMs() - beganMs) / 1_000);
    if (seconds >= 0) {
      log.push(
        `${who} ${what} ${
          seconds < 5 ? "early" : seconds < 9 ? "soon after 5 s" : "late"
        }`,
      );
    }
  };
  old.spawn("worker", endless(logAs("spawned work")));
  old.host("order", endless(logAs("old work")));
  await all.settle(old.actor("order", "1").create());
  next.host("order", endless(logAs("new work")));
  await all.pass(100);
  begin();
  beganMs = clock.nowMs();
  assert.ok(await all.timeOf(old.stop()) > 12_000);
  assert.deepEqual(log.toSorted(), [
    "new work starts soon after 5 s",
    "old work is aborted soon after 5 s",
    "spawned work is aborted soon after 5 s",
  ]);
  assert.deepEqual(all.seen("state_lost"), []);
  assert.equal(next.keyed.count("room"), keys.length);
  assert.deepEqual(
    [all.seen("actor_crashed"), all.seen("store_warning")],
    [[], []],
  );
});

Deno.test("keys that move after 5 s still reach durable actors", async () => {
  await using all = new Nodes();
  const store = new MemoryStore();
  const { old, next, keys, begin } = await slowHandover(
    all,
    25,
    () => ({ durable: { store } }),
  );
  for (const node of [old, next]) node.host("ledger", room);
  await all.pass(100);
  begin();
  const stopped = old.stop();
  await all.pass(6_000);
  const tell = { type: "tell", to: refTo("ledger", "1"), events: [add] };
  assert.ok(old.keyed.count("room") > 5);
  old.actor("ledger", "1").send(add);
  for (const key of keys.slice(0, 3)) next.actor("room", key).send(tell);
  await all.settle(stopped);
  await all.pass(5_000);
  assert.equal(await all.settle(next.actor("ledger", "1").ask(add)), 5);
  assert.deepEqual(all.seen("message_dropped"), []);
});

Deno.test("a handover that makes progress ends after a minute, and says what is left", async () => {
  await using all = new Nodes();
  const { old, begin } = await slowHandover(all, 120);
  begin();
  const stopped = old.stop();
  await all.pass(DRAIN_MS_MAX - 100);
  assert.deepEqual(all.seen("state_lost"), []);
  assert.ok(await all.timeOf(stopped) < 200);
  const [lost] = all.seen("state_lost");
  assert.match(lost.message, /\d+ keys had not moved in time\. Set drain_ms/);
});

Deno.test("a handover gets no further time if drain_ms is set, even to its default", async () => {
  await using all = new Nodes();
  const { old, begin } = await slowHandover(
    all,
    25,
    () => ({ drain_ms: 5_000 }),
  );
  begin();
  assert.ok(await all.timeOf(old.stop()) < 5_050);
  assert.match(
    all.seen("state_lost")[0].message,
    /within drain_ms \(5000 ms\)/,
  );
});

Deno.test("a node without keys to move gets no further time", async () => {
  await using all = new Nodes();
  const old = await all.host();
  await all.host();
  old.spawn("worker", endless(() => {}));
  await all.settle(old.actor("room", "1").ask(add));
  assert.ok(Math.abs(await all.timeOf(old.stop()) - 5_000) < 50);
});

Deno.test("a key that never pauses keeps answering during a long drain", async () => {
  await using all = new Nodes();
  const settings = { ...connecting(), drain_ms: 30_000 };
  const old = await all.host(room, {}, settings);
  await all.settle(old.actor("room", "1").ask({ type: "work" }));
  const actor = (await all.host(room, {}, settings)).actor("room", "1");
  const stopped = old.stop();
  for (let n = 1; n <= 27; n++) {
    const asked = actor.ask(add);
    assert.ok(await all.timeOf(asked) < 2_300);
    assert.equal(await asked, n);
    await all.pass(1_000);
  }
  await all.settle(stopped);
});

Deno.test("keys that ask each other from promises finish when their node stops", async () => {
  await using all = new Nodes();
  const accountOn = (node: any) =>
    setup({
      actors: {
        pay: fromPromise(async ({ input }) => {
          await new Promise<void>((end) => all.sim.clock.setTimeout(end, 10));
          await node.actor("room", input).ask(add);
        }),
      },
    }).createMachine({
      context: { n: 0 },
      on: { add: { actions: assign({ n: ({ context }) => context.n + 1 }) } },
      initial: "idle",
      states: {
        idle: { on: { pay: "paying" } },
        paying: {
          invoke: {
            src: "pay",
            input: ({ event }) => event.to,
            onDone: "idle",
          },
        },
      },
    });
  const old = await all.start(), next = await all.start(), keys = keysUpTo(16);
  for (const node of [old, next]) {
    node.host("room", accountOn(node), { store: false });
  }
  await all.pass(3_000);
  for (const key of keys) {
    next.actor("room", key).send({ type: "pay", to: `${Number(key) ^ 1}` });
  }
  await all.pass(4);
  assert.ok(await all.timeOf(old.stop()) < 500);
  for (const key of keys) {
    assert.equal(
      (await all.settle<any>(next.actor("room", key).snapshot())).context.n,
      1,
    );
  }
});

Deno.test("keys move although their node has as many open asks as a connection allows", async () => {
  await using all = new Nodes();
  const old = await all.host(), next = await all.host(), keys = keysUpTo(8);
  next.spawn(
    "silent",
    createMachine({
      on: { add: { actions: ({ event }) => void event.reply } },
    }),
  );
  await all.settle(
    Promise.all(keys.map((key) => old.actor("room", key).ask(add))),
  );
  const silent = old.actor("silent"), codes = new Set<string>();
  for (let n = 0; n <= 65_536; n++) {
    silent.ask(add, { timeoutMs: 30_000 }).catch(({ code }: any) =>
      codes.add(code)
    );
    if (n % 4_096 === 0) await all.pass(10);
  }
  assert.ok(codes.has("busy"));
  await all.settle(old.stop());
  assert.deepEqual([next.keyed.count("room"), all.seen("state_lost")], [8, []]);
});
