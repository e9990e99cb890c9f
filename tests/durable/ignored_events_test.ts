/**
 * The rule: an ignored stored event is kept if no state handles it, if its actor must be created first, or if a refused event
 * would have left the state that ignores it. Other ignored events aren't kept.
 *
 * @module
 */
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { refTo } from "rookery/durable";
import { SeededRandom } from "rookery/sim";
import * as v from "valibot";
import { assign, createMachine, sendTo } from "xstate";
import { findRefused, readRefused } from "../../src/durable/operate/refused.ts";
import { scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";
import { Replicas } from "./replicas.ts";

type Event = { readonly type: string; readonly [field: string]: unknown };

const check = assign(({ event }) => event.bad ? assert.fail("bad") : {});

/** The region `light` moves independently of the order. */
const order = createMachine({
  type: "parallel",
  on: { rename: { actions: check } },
  states: {
    light: {
      initial: "off",
      states: { off: { on: { flip: "lit" } }, lit: { on: { flip: "off" } } },
    },
    order: {
      initial: "open",
      states: {
        open: {
          on: {
            pay: { target: "paid", actions: check },
            hot: { guard: () => false, target: "paid" },
            hold: "held",
          },
        },
        held: { on: { pay: postpone, ship: postpone, free: "open" } },
        paid: { on: { ship: { target: "open", actions: check } } },
      },
    },
  },
});

const relay = createMachine({
  on: {
    pass: {
      actions: sendTo(
        ({ event }) => refTo(Object(event).to, "1"),
        ({ event }) => Object(event).event,
      ),
    },
  },
});

class Orders extends Replicas {
  async open(store = this.store as Parameters<Replicas["start"]>[0]) {
    const node = await this.start(store);
    node.host("order", order);
    node.host("strict", order, { requireCreate: true });
    node.host("relay", relay);
    return node;
  }

  async kept(type: string): Promise<readonly Event[]> {
    await this.sim.advanceAsync(120_000);
    const { store } = this;
    const all = await readRefused(store, await findRefused(store, type));
    return all.map(({ event, error }) => ({ ...event as Event, error }));
  }
}

/** `pay!` makes the machine throw. */
function eventOf(word: string): Event {
  return { type: word.replace("!", ""), bad: word.endsWith("!") };
}

for (
  const [sent, kept] of [
    ["ship pay pay", ""],
    ["depsit", "depsit"],
    ["pay! ship", "pay ship"],
    ["pay! flip ship", "pay ship"],
    ["pay! hot", "pay"],
    ["rename! ship", "rename"],
    ["depsit ship", "depsit"],
    ["pay! pay pay ship ship", "pay"],
    ["hold pay! ship free", "pay ship"],
  ] as const
) {
  Deno.test(`of the stored events "${sent}", an actor keeps "${kept}"`, async () => {
    await using shop = new Orders();
    const actor = (await shop.open()).actor("order", "1");
    for (const word of sent.split(" ")) {
      await shop.sim.settle(actor.enqueue(eventOf(word)));
    }
    const types = (await shop.kept("order")).map(({ type }) => type);
    assert.equal(types.join(" "), kept);
  });
}

Deno.test("an ignored call is not kept, and an unknown event of another actor is reported", async () => {
  await using shop = new Orders();
  const node = await shop.open(), event = { type: "depsit", cents: 5 };
  await assert.rejects(shop.sim.settle(node.actor("order", "1").ask(event)));
  node.actor("order", "1").send(event);
  assert.deepEqual(await shop.kept("order"), []);
  await shop.sim.settle(
    node.actor("relay", "1").ask({ type: "pass", to: "order", event }),
  );
  assert.deepEqual(await shop.kept("order"), [
    { ...event, error: "Ignored: no state handles it" },
  ]);
  assert.match(shop.reported("message_dropped").join(), /depsit/);
});

Deno.test("an event behind a first one that accepts has rejected is kept", async () => {
  await using shop = new Orders();
  const node = await shop.open();
  const accepts = v.looseObject({ type: v.string(), bad: v.literal(false) });
  node.host("checked", order, { accepts: accepts as never });
  for (const event of ["pay!", "ship"].map(eventOf)) {
    await shop.sim.settle(
      node.actor("relay", "1").ask({ type: "pass", to: "checked", event }),
    );
  }
  const kept = await shop.kept("checked");
  assert.deepEqual(kept.map(({ type }) => type), ["pay", "ship"]);
});

Deno.test("an unrelated refusal doesn't extend the two weeks behind a refused event", async () => {
  await using shop = new Orders();
  for (const word of ["pay!", "rename!", "ship"]) {
    const node = await shop.open();
    await shop.sim.settle(node.actor("order", "1").enqueue(eventOf(word)));
    const kept = (await shop.kept("order")).map(({ type }) => type);
    assert.equal(kept.includes(eventOf(word).type), word !== "ship");
    await shop.sim.settle(node.stop());
    await shop.sim.advanceAsync(8 * 24 * 60 * 60_000);
  }
});

Deno.test("a deletion forgets that an event was refused", async () => {
  await using shop = new Orders();
  const actor = (await shop.open()).actor("order", "1");
  await shop.sim.settle(actor.enqueue(eventOf("pay!")));
  assert.equal((await shop.kept("order")).length, 1);
  await shop.sim.settle(actor.delete());
  await shop.sim.settle(actor.enqueue(eventOf("ship")));
  assert.deepEqual(await shop.kept("order"), []);
});

scenario(
  "an actor keeps just the ignored events that the rule names, once",
  async (seed) => {
    await using shop = new Orders();
    const { sim } = shop, random = new SeededRandom(seed);
    const pick = <Item>(...items: Item[]): Item =>
      items[Math.floor(random.next() * items.length)]!;
    const flaky = intercepted(shop.store, async (call, method) => {
      const result = await call();
      if (method === "append" && random.next() < 0.1) throw new Error("lost");
      return result;
    });
    const patient = { timeoutMs: 600_000 }, expected: number[] = [];
    const isRelayed = pick(true, false), createdAt = pick(0, 2, 6);
    let node = await shop.open(flaky), awaited = "pay", isBehind = false;
    let missesFlip = false;
    for (let n = 0; n < 40; n++) {
      const actor = node.actor("strict", "1");
      if (n === createdAt) {
        await sim.advanceAsync(120_000);
        await sim.settle(actor.create(undefined, patient));
      }
      const { type, bad } = eventOf(pick(
        ..."pay pay! ship ship! flip rename! depsit".split(" "),
      ));
      const event = { type, bad, n };
      await sim.settle<unknown>(
        isRelayed
          ? node.actor("relay", "1")
            .ask({ type: "pass", to: "strict", event }, patient)
          : actor.enqueue(event),
      );
      if (type === "flip") missesFlip = n < createdAt;
      if (type === awaited && (bad || n < createdAt)) {
        expected.push(n);
        isBehind = true;
      } else if (n < createdAt || type === "rename" || type === "depsit") {
        expected.push(n);
      } else if (type === awaited) {
        awaited = type === "pay" ? "ship" : "pay";
        isBehind = false;
      } else if (type !== "flip" && (isBehind || missesFlip)) expected.push(n);
      if (random.next() > 0.06) continue;
      shop.kill(node);
      node = await shop.open(flaky);
    }
    assert.deepEqual((await shop.kept("strict")).map(({ n }) => n), expected);
  },
  { count: 20 },
);
