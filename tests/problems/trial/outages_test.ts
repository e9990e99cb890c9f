import * as v from "valibot";
import {
  type AnyStateMachine,
  createMachine,
  fromPromise,
  sendTo,
  setup,
} from "xstate";
import { defineOverlay, reply } from "rookery";
import { fromSteps, MemoryStore, refTo } from "rookery/durable";
import {
  A,
  B,
  durable,
  fail,
  hosting,
  ignore,
  joining,
  room,
} from "../scene.ts";
import {
  add,
  type Bank,
  bug,
  buggy,
  type Build,
  carts,
  database,
  onAdd,
  shop,
  site,
  town,
  type Traffic,
  working,
} from "../traffic.ts";
import { outages } from "./on_call.ts";
import { migrating } from "../../support/migrations.ts";

const expired: Bank = (s) => s.call("certificate has expired");
const revoked: Bank = (s) => s.call("401 invalid key");
const hangs: Bank = (s) => s.hang();

function everyTwoMinutes(machine: (s: Traffic) => AnyStateMachine): Build {
  return async (s) => {
    const node = await s.start(A, durable()), when = { cron: "*/2 * * * *" };
    node.host("billing", machine(s));
    await s.sim.settle(
      node.actor("billing", "main").schedule("run", when, add),
    );
  };
}

// Work whose last failure goes to `onError`.
outages({
  "the bank's certificate expires": {
    says: /order.*certificate/,
    alarms: ["page", "rule"],
    build: shop(10, expired, { attempts: 5 }),
  },
  "the certificate expires, with one order in two minutes": {
    says: /order.*certificate/,
    alarms: "either",
    build: shop(0.5, expired, { attempts: 5 }),
  },
  "the API key is revoked": {
    says: /order.*401/,
    alarms: ["rule"],
    build: shop(10, revoked),
  },
  "the API key is revoked, and retryIf excludes that": {
    says: /order.*401/,
    alarms: ["rule"],
    build: shop(10, revoked, { attempts: 5, retryIf: () => false }),
  },
  "the provider of two orders in three is down": {
    says: /order.*503/,
    alarms: ["rule"],
    build: shop(20, (s, n) => n % 3 && s.call("503"), { attempts: 3 }),
  },
  "the bank hangs": {
    says: /order.*hang/,
    alarms: [],
    build: shop(10, hangs),
  },
  "the bank hangs, with timeoutMs": {
    says: /order.*within/,
    alarms: ["rule"],
    build: shop(5, hangs, { timeoutMs: 30_000 }),
  },
  "the bank hangs, with timeoutMs and attempts": {
    says: /order.*within/,
    alarms: ["page", "rule"],
    build: shop(10, hangs, { attempts: 3, timeoutMs: 30_000 }),
  },
  "the provider slows down, and the queue grows": {
    says: /queue order.*queue_slow/,
    alarms: [],
    build: shop(20, (s) => s.pause(s.isBroken ? 60_000 : 300), {
      concurrency: 2,
      timeoutMs: 120_000,
    }),
  },
  "a third of the orders retry in vain": {
    says: /order.*503/,
    alarms: [],
    build: shop(6, (s, n) => n % 3 === 0 && s.call("503"), { attempts: 20 }),
  },
  "nine orders in ten retry in vain": {
    says: /order.*503/,
    alarms: ["page"],
    build: shop(20, (s, n) => n % 10 && s.call("503"), { attempts: 20 }),
  },
  "the last step of each workflow fails": {
    says: /order.*403/,
    alarms: ["rule"],
    build: working((s) =>
      fromSteps(async ({ step }) => {
        await step("pay", ignore);
        await step("label", () => s.call("403"));
      })
    ),
  },
  "steps with names of their own retry in vain": {
    says: /order.*503/,
    alarms: ["page", "rule"],
    build: working(
      (s) =>
        fromSteps(({ step }) => step(`pay ${s.visits}`, () => s.call("503"))),
      { work: { charge: { attempts: 8 } } },
    ),
  },
  "a step hangs": {
    says: /order.*hang/,
    alarms: [],
    build: working((s) => fromSteps(({ step }) => step("pay", () => s.hang()))),
  },
  "the work of saved actors fails": {
    says: /order.*401/,
    alarms: ["rule"],
    build: working(
      (s) => fromPromise(() => s.pause(200).then(() => s.call("401"))),
      hosting.saved,
    ),
  },
});

// Bad deployments.
outages({
  "a scheduled run hangs, so all later ones are skipped": {
    says: /run billing bill: hanging/,
    alarms: [],
    build: everyTwoMinutes((s) =>
      setup({ actors: { bill: fromPromise(() => s.hang()) } }).createMachine({
        initial: "idle",
        states: {
          idle: { on: { add: "busy" } },
          busy: { invoke: { src: "bill", onDone: "idle" } },
        },
      })
    ),
  },
  "each scheduled run throws": {
    says: /billing.*price/,
    alarms: ["page", "rule"],
    build: everyTwoMinutes(buggy),
  },
  "each write throws, and reads work": {
    says: /cart.*price/,
    alarms: ["rule"],
    async build(s) {
      const node = await s.start(A, durable());
      node.host("cart", buggy(s));
      s.users(10, async (n) => {
        for (const type of ["get", "get", "add"]) {
          await node.actor("cart", `${n}`).ask({ type });
        }
      });
    },
  },
  "each edit of a saved board throws": {
    says: /board.*price/,
    alarms: ["rule"],
    build: site((s) => ({ machine: buggy(s) })),
  },
  "each event from order to invoice throws": {
    says: /invoice.*price/,
    alarms: ["page", "rule"],
    async build(s) {
      const node = await s.start(A, durable());
      node.host("invoice", buggy(s));
      const order = createMachine({
        on: {
          pay: {
            actions: sendTo(
              ({ event }) => refTo("invoice", Object(event).id),
              add,
            ),
          },
        },
      });
      node.host("order", order);
      s.users(
        10,
        (n) => node.actor("order", `${n}`).ask({ type: "pay", id: `${n}` }),
      );
    },
  },
  "nine enqueued events in ten throw": {
    says: /cart.*price/,
    alarms: ["rule"],
    build: carts(
      "enqueue",
      (s) => onAdd(({ n }) => s.isBroken && n! % 10 && bug()),
    ),
  },
  "a producer renames a field, which accepts refuses": {
    says: /invoice.*cents/,
    alarms: ["rule"],
    async build(s) {
      const settings = durable(), node = await s.start(A, settings);
      const accepts = v.object({ type: v.string(), cents: v.number() });
      (await s.start(B, settings)).host("invoice", room, { accepts });
      s.users(
        5,
        (n) =>
          node.actor("invoice", `${n}`).enqueue({
            ...add,
            [s.isBroken ? "amount" : "cents"]: 1,
          }),
      );
    },
  },
  "migrate throws for the stored version": {
    says: /cart.*Unknown version/,
    alarms: ["page"],
    async build(s) {
      const store = new MemoryStore(), old = await s.start(B, durable(store));
      const cart = (version: string): AnyStateMachine =>
        createMachine({ ...room.config, version } as never);
      old.host("cart", cart("1"));
      const created = Array.from(
        { length: 400 },
        (_, n) => old.actor("cart", `${n}`).create(),
      );
      await s.sim.settle(Promise.all(created));
      await s.stop(old);
      const node = await s.start(A, durable(store));
      node.host("cart", cart("2"), {
        migrate: migrating((stored) =>
          s.isBroken ? fail("Unknown version") : stored
        ),
      });
      s.users(10, (n) => node.actor("cart", `${n}`).ask(add));
    },
  },
  "the workers are scaled to zero": {
    says: /type_unhosted.*mail|mail.*host/,
    alarms: ["page"],
    async build(s) {
      const settings = durable(), node = await s.start(A, settings);
      const repair = async (): Promise<void> =>
        (await s.start(B, settings)).host("mail", room);
      await repair();
      s.users(5, (n) => node.actor("mail", `${n}`).enqueue(add));
      return { begin: () => s.stop(s.members[1]!.node), repair };
    },
  },
  "each move in the rooms of another node throws": {
    says: /room.*price/,
    alarms: [],
    async build(s) {
      const node = await s.start(A),
        host = await s.start(B, joining(node.name));
      host.host("room", buggy(s), hosting.memory);
      s.users(10, (n) => node.actor("room", `${n % 20}`).ask(add));
    },
  },
  "the only listener of an overlay throws": {
    says: /price/,
    alarms: [],
    async build(s) {
      const bus = defineOverlay("town").via(await s.start(A, town));
      bus.on("add", () => void (s.isBroken && bug()));
      s.users(10, () => bus.publish(add));
    },
  },
});

// Browsers.
outages({
  "identify throws": {
    says: /ECONNREFUSED/,
    alarms: ["rule"],
    build: site((s) => ({
      identify: () => s.isBroken ? fail("ECONNREFUSED") : "ann",
    })),
  },
  "authorize hangs": {
    says: /authorize/,
    alarms: ["rule"],
    build: site((s) => ({ authorize: () => s.hang().then(() => true) })),
  },
  "view throws": {
    says: /price/,
    alarms: ["rule"],
    build: site((s) => ({ view: () => s.isBroken ? bug() : {} })),
  },
});

// Stores, limits and processes.
outages({
  "the store is read-only": {
    says: /read-only/,
    alarms: ["page"],
    build: database((_, method) =>
      /^(load|list|count|read|history|due)/.test(method) ||
      fail("read-only transaction")
    ),
  },
  "a migration holds a lock": {
    says: /lock/,
    alarms: ["page"],
    build: database((s, method) =>
      method === "append" && s.pause(3_000).then(() => fail("lock timeout"))
    ),
  },
  "each statement takes 6 s": {
    says: /store|database/,
    alarms: ["page"],
    build: database((s) => s.pause(6_000)),
  },
  "the only actor reaches the limit of its state": {
    says: /cart.*(bytes|large)/,
    alarms: ["rule"],
    build: carts(
      "ask",
      (s) => onAdd(() => "x".repeat(s.isBroken ? 270_000 : 9)),
      1,
    ),
  },
  "a service waits for another that hangs": {
    says: /(stock|price).*timeout/,
    alarms: ["page"],
    async build(s) {
      const node = await s.start(A);
      const get = (name: string): Promise<unknown> =>
        node.actor(name).ask({ type: "get" });
      const service = (answer: () => unknown): AnyStateMachine =>
        createMachine({
          on: { get: { actions: reply(answer as never) as never } },
        });
      node.spawn("stock", service(() => get("price")));
      node.spawn("price", service(() => s.hang()));
      s.users(10, () => get("stock"));
    },
  },
  "the only host of rooms dies every three minutes": {
    says: /state_lost.*room/,
    alarms: [],
    async build(s) {
      const node = await s.start(A);
      let run = 0;
      const boot = async (): Promise<void> => {
        const host = await s.start(`10.0.1.${++run}`, joining(node.name));
        host.host("room", room, hosting.memory);
      };
      await boot();
      s.users(10, (n) => node.actor("room", `${n % 6}`).ask(add));
      return {
        async each(scrape) {
          if (scrape % 6 !== 0) return;
          s.switchOff(`10.0.1.${run}`);
          await boot();
        },
      };
    },
  },
});
