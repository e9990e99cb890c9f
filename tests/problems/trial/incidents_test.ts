import * as v from "valibot";
import {
  type AnyEventObject,
  assign,
  createMachine,
  fromCallback,
  fromPromise,
  fromTransition,
  sendTo,
} from "xstate";
import { defineOverlay } from "rookery";
import { fromSteps, MemoryStore, refTo } from "rookery/durable";
import type { RunningNode } from "../../../src/node.ts";
import {
  A,
  B,
  bus,
  C,
  card,
  cookie,
  durable,
  fail,
  ignore,
  joining,
  multicast,
  office,
  order,
  pay,
  room,
} from "../scene.ts";
import { cut, incidents } from "./drill.ts";

incidents({
  "discovery: a firewall cuts off the only seed": {
    says: [/10\.0\.0\.2/, /firewall|answer|reach/i],
    withinS: 60,
    pages: "alone",
    async build(s) {
      await s.start(A, joining(`web@${B}`));
      await s.start(B);
      return cut(s);
    },
  },
  "discovery: one of two seeds returns with another cookie": {
    says: [/10\.0\.0\.3/, /cookie/i],
    withinS: 60,
    pages: false,
    async build(s) {
      await s.start(A, joining(`web@${B}`, `web@${C}`));
      await s.start(B);
      let c = await s.start(C);
      const replace =
        (cookie: string) =>
        async () => (await s.stop(c),
          c = await s.start(C, { distribution: { cookie } }));
      return {
        begin: replace("HUSH: last year's long cookie"),
        repair: replace(cookie),
      };
    },
  },
  "discovery: the lookup fails": {
    says: [/discovery|lookup/i, /registry is down/],
    withinS: 30,
    pages: "alone",
    build: async (s) =>
      void await s.start(
        A,
        joining(() => s.isBroken ? fail("registry is down") : []),
      ),
  },
  "discovery: another program takes the port": {
    says: [/lan\b/, /in use|program|process/i],
    withinS: 30,
    pages: "network_refused",
    async build(s) {
      await s.start(A, { topologies: { lan: { port: 45892 } } });
      const host = s.sim.network.host(A);
      return {
        begin:
          () => (host.refuseBinds("address_in_use"), host.breakSockets(45892)),
        repair: () => host.refuseBinds(null),
      };
    },
  },
  "process: the event loop blocks for 8 s of each minute": {
    says: [/event_loop/, /\d/],
    withinS: 80,
    pages: "node_blocked",
    async build(s) {
      await s.start(A, joining(`web@${B}`));
      await s.start(B);
      const { clock } = s.sim.host(A);
      s.often((round) =>
        s.isBroken && round % 6 === 0 &&
        (clock.sleep(), s.pause(8_000).then(() => clock.wake()))
      );
    },
  },
  "overlay: no seed ever answers": {
    says: [/office/, /10\.0\.0\.2/, /6666/],
    withinS: 60,
    pages: "alone",
    async build(s) {
      const a = await s.start(A);
      return {
        begin: () =>
          s.sim.settle(a.overlays.add("office", office(A).overlays!.office!)),
        repair: () => s.start(B, office(B)),
      };
    },
  },
  "overlay: a newcomer has the wrong key": {
    says: [/office/, /key/],
    withinS: 30,
    pages: false,
    async build(s) {
      await s.start(A, office(A, [A]));
      let b: RunningNode;
      return {
        begin: async () =>
          b = await s.start(
            B,
            office(B, [A], { symmetric_key: "HUSH".repeat(8) }),
          ),
        repair: () => s.stop(b),
      };
    },
  },
  "overlay: a misspelt type": {
    says: [/order\.plcaed/, /order\.placed/],
    withinS: 30,
    pages: false,
    async build(s) {
      const a = await s.start(A, office(A));
      bus.via(await s.start(B, office(B))).on("order.placed", ignore);
      s.often(() =>
        bus.via(a).publish({
          type: s.isBroken ? "order.plcaed" : "order.placed",
          card,
        })
      );
    },
  },
  "overlay: the schema refuses each event": {
    says: [/price/, /cents/],
    withinS: 30,
    pages: false,
    async build(s) {
      const a = await s.start(A, office(A, [A]));
      defineOverlay("office", {
        accepts: v.object({ type: v.string(), cents: v.number() }),
      }).via(a).on("price", ignore);
      s.often(() =>
        bus.via(a).publish({
          type: "price",
          card,
          [s.isBroken ? "euros" : "cents"]: 1,
        })
      );
    },
  },
  "overlay: a loop has stopped reading": {
    says: [/office/, /slow/],
    withinS: 30,
    pages: "events_lost",
    async build(s) {
      const a = await s.start(A, office(A, [A])),
        publish = () => bus.via(a).publish({ type: "price" });
      let loop: AsyncIterator<unknown>;
      s.often(publish);
      return {
        begin:
          () => (loop = a.overlays.subscribe("office", ["price"]),
            Array.from({ length: 4_100 }, publish)),
        repair: () => loop.return!(),
      };
    },
  },
  "supervision: an action has a bug": {
    says: [/printer/, /items/],
    hasPlace: true,
    withinS: 20,
    pages: false,
    async build(s) {
      const printer = (await s.start(A)).spawn(
        "printer",
        fromTransition(
          (_, event: AnyEventObject) => s.isBroken ? event.order.items : 0,
          0,
        ),
      );
      s.often(() => printer.send({ type: "print", card }));
    },
  },
  "supervision: an actor can't start any more": {
    says: [/scale/, /unplugged/],
    hasPlace: true,
    withinS: 20,
    pages: "actor_down",
    async build(s) {
      const check = () => void (s.isBroken && fail("unplugged"));
      (await s.start(A)).spawn(
        "scale",
        createMachine({
          initial: "weighing",
          states: {
            weighing: {
              invoke: { src: fromCallback(check) },
              after: { 5_000: { target: "weighing", reenter: true } },
            },
          },
        }),
      );
    },
  },
  "supervision: a listener has a bug": {
    says: [/listener/, /total/],
    hasPlace: true,
    withinS: 20,
    pages: false,
    async build(s) {
      const a = await s.start(A, office(A, [A]));
      bus.via(a).on("bill", (event) => s.isBroken && event.bill.total);
      s.often(() => bus.via(a).publish({ type: "bill", card }));
    },
  },
  "keys: a host is cut off with its rooms": {
    says: [/room/, /lost/],
    withinS: 30,
    pages: false,
    async build(s) {
      const nodes = [await s.start(A), await s.start(B, joining(`web@${A}`))];
      for (const node of nodes) node.host("room", room, { store: false });
      s.often((round) =>
        nodes[0]!.actor("room", `${round % 8}`).ask({ type: "add" })
      );
      await s.pass(60);
      return cut(s);
    },
  },
  "keys: an action has a bug": {
    says: [/cart/, /price/],
    hasPlace: true,
    withinS: 20,
    pages: false,
    async build(s) {
      const a = await s.start(A);
      a.host(
        "cart",
        createMachine({
          on: {
            add: {
              actions: assign(({ event }) => ({
                sum: s.isBroken ? event.item.price : 0,
              })),
            },
          },
        }),
        { store: false },
      );
      s.often((round) =>
        a.actor("cart", `${round}`).ask({ type: "add", card })
      );
    },
  },
  "keys: calls time out": {
    says: [/board/, /time/i],
    withinS: 90,
    pages: "calls_unanswered",
    async build(s) {
      const a = await s.start(A);
      a.host(
        "board",
        createMachine({
          on: {
            get: {
              actions: ({ event }) =>
                event.reply(s.isBroken ? new Promise(ignore) : 1),
            },
          },
        }),
        { store: false },
      );
      for (const key of "abc") {
        s.often(() => a.actor("board", key).ask({ type: "get" }));
      }
    },
  },
  "keys: a state can't be saved": {
    says: [/draft\/1/, /draft\/2/, /context\.undo/],
    withinS: 90,
    pages: "changes_unsaved",
    async build(s) {
      const a = await s.start(A, durable()),
        edit = assign(() => ({ undo: s.isBroken ? ignore : s.round }));
      a.host("draft", createMachine({ on: { edit: { actions: edit } } }), {
        store: { everyMs: 1_000 },
      });
      for (const key of "12") {
        s.often(() => a.actor("draft", key).ask({ type: "edit" }));
      }
    },
  },
  "durable: the database is down": {
    says: [/store|database/, /ECONNREFUSED/],
    withinS: 30,
    pages: "store_failed",
    async build(s) {
      const a = await s.start(
        A,
        durable(s.store(/^(?!watch|listen|on)/, "ECONNREFUSED")),
      );
      a.host("room", room);
      s.often(() => a.actor("room", "1").ask({ type: "add" }));
    },
  },
  "durable: the steps of 60 orders keep failing": {
    says: [/order/, /bank says 503/],
    withinS: 20,
    pages: "work_failing",
    async build(s) {
      const a = await s.start(A, durable());
      const charge = fromSteps(({ step }) =>
        step("charge", () => s.call("bank says 503"))
      );
      a.host("order", order(charge), {
        work: { charge: { attempts: 50, pauseMsMax: 60_000 } },
      });
      return { begin: () => pay(a, 60) };
    },
  },
  "durable: an order is parked": {
    says: [/order/, /parked/],
    withinS: 60,
    pages: "actors_parked",
    async build(s) {
      const a = await s.start(A, durable());
      a.host("order", order(fromPromise(() => s.call("no such account"))), {
        work: { charge: { attempts: 2 } },
      });
      return {
        begin: () => pay(a, 1),
        repair: () => s.sim.settle(a.actor("order", "0").retry()),
      };
    },
  },
  "durable: calls hang and fill the limit": {
    says: [/order/, /charge/, /queue_stuck/],
    withinS: 360,
    pages: "queue_stalled",
    async build(s) {
      const a = await s.start(A, durable()),
        bank = Promise.withResolvers<void>();
      a.host("order", order(fromPromise(() => bank.promise)), {
        work: { charge: { concurrency: 2 } },
      });
      s.often((round) =>
        s.isBroken && a.actor("order", `${round}`).ask({ type: "pay" })
      );
      return { repair: () => bank.resolve() };
    },
  },
  "discovery: four nodes split into two pairs, which both run each key": {
    says: [/10\.0\.0\.[34]/, /firewall|reach|cut off/i],
    withinS: 60,
    pages: false,
    async build(s) {
      const all = [A, B, C, "10.0.0.4"];
      for (const ip of all) {
        (await s.start(ip, joining(...all.map((ip) => `web@${ip}`)))).host(
          "room",
          room,
          { store: false },
        );
      }
      return {
        begin: () => s.sim.network.partition([all.slice(0, 2), all.slice(2)]),
        repair: () => s.sim.network.heal(),
      };
    },
  },
  "discovery: the host loses the address in the node's name": {
    says: [/address/, /10\.0\.0\.1/],
    withinS: 60,
    pages: "network_refused",
    async build(s) {
      await s.start(A);
      return {
        begin: () => s.sim.network.changeAddress(A, "10.0.0.9"),
        repair: () => s.sim.network.changeAddress("10.0.0.9", A),
      };
    },
  },
  "overlay: with multicast, the only subscriber is cut off": {
    says: [/office/, /events_lost|alone/],
    withinS: 240,
    pages: false,
    async build(s) {
      const start = (ip: string) => s.start(ip, multicast(ip));
      const a = await start(A);
      bus.via(await start(B)).on("price", ignore);
      s.often(() => bus.via(a).publish({ type: "price" }));
      return cut(s);
    },
  },
  "keys: the only host of a type is gone, and calls fail": {
    says: [/calls room: unanswered/],
    withinS: 120,
    pages: "calls_unanswered",
    async build(s) {
      const a = await s.start(A);
      let b: RunningNode;
      const repair = async () =>
        (b = await s.start(B, joining(`web@${A}`))).host("room", room, {
          store: false,
        });
      await repair();
      for (const key of "abc") {
        s.often(() => a.actor("room", key).ask({ type: "add" }));
      }
      return { begin: () => s.stop(b), repair };
    },
  },
  "durable: the action of a timer throws": {
    says: [/reminder/, /no template/],
    hasPlace: true,
    withinS: 60,
    pages: "work_failing",
    async build(s) {
      const a = await s.start(A, durable()),
        reminder = a.actor("reminder", "1");
      const actions = assign(() => ({
        text: s.isBroken ? fail("no template") : "Hello",
      }));
      a.host(
        "reminder",
        createMachine({
          initial: "due",
          states: {
            due: { after: { 5_000: { target: "sent", actions } } },
            sent: {},
          },
        }),
      );
      return {
        begin: () => s.sim.settle(reminder.create()),
        repair: () => s.sim.settle(reminder.retry()).catch(ignore),
      };
    },
  },
  "durable: a deployment has renamed a state, so stored actors don't open": {
    says: [/ticket/, /fresh/],
    withinS: 30,
    pages: "work_failing",
    async build(s) {
      const store = new MemoryStore(),
        ticket = (state: string) =>
          createMachine({
            initial: state,
            states: { [state]: {} },
            on: { note: { actions: ignore } },
          });
      const before = await s.start(B, durable(store));
      before.host("ticket", ticket("fresh"));
      for (const key of "abc") {
        await s.sim.settle(before.actor("ticket", key).create());
      }
      await s.stop(before);
      const a = await s.start(A, durable(store));
      a.host("ticket", ticket("new"));
      for (const key of "abc") {
        s.often(() =>
          s.isBroken && a.actor("ticket", key).ask({ type: "note" })
        );
      }
      return {
        repair: () =>
          s.sim.settle(
            Promise.allSettled(
              [..."abc"].map((key) => a.actor("ticket", key).delete()),
            ),
          ),
      };
    },
  },
  "discovery: the only seed shuts down, and returns with another cookie": {
    says: [/alone/],
    withinS: 60,
    pages: "alone",
    async build(s) {
      let b = await s.start(B);
      await s.start(A, joining(b.name));
      s.members.reverse();
      const replace = (cookie: string) => async () => {
        await s.stop(b);
        b = await s.start(B, { distribution: { cookie } });
      };
      return {
        begin: replace("HUSH: last year's long cookie"),
        repair: replace(cookie),
      };
    },
  },
  "overlay: a firewall cuts off the other seed": {
    says: [/office/, /6666/],
    withinS: 90,
    pages: "alone",
    async build(s) {
      for (const ip of [A, B]) await s.start(ip, office(ip));
      return cut(s);
    },
  },
  "durable: each attempt hangs for its two minutes": {
    says: [/: work order/],
    withinS: 660,
    pages: "work_failing",
    async build(s) {
      const a = await s.start(A, durable());
      const charge = {
        timeoutMs: 120_000,
        attempts: Infinity,
        pauseMsMax: 1_000,
      };
      a.host("order", order(fromPromise(() => s.pause(s.isBroken ? 1e7 : 0))), {
        work: { charge },
      });
      return { begin: () => pay(a, 1) };
    },
  },
  "durable: the only host of a type is gone, and calls fail": {
    says: [/: calls room/],
    withinS: 120,
    pages: "calls_unanswered",
    async build(s) {
      const settings = durable(),
        a = await s.start(A, settings),
        b = await s.start(B, settings);
      b.host("room", room);
      for (const key of "abc") {
        s.often(() => a.actor("room", key).ask({ type: "add" }));
      }
      return { begin: () => s.stop(b), repair: () => a.host("room", room) };
    },
  },
  "durable: an outbox's recipient has no host": {
    says: [/sent_events room/, /no node hosts room/],
    withinS: 120,
    pages: false,
    async build(s) {
      const a = await s.start(A, durable());
      const event = { type: "add" };
      a.host(
        "till",
        createMachine({
          on: { add: { actions: sendTo(refTo("room", "1"), event) } },
        }),
      );
      const add = () => a.actor("till", "1").enqueue({ type: "add" });
      return {
        begin: () => s.sim.settle(add()),
        repair: () => a.host("room", room),
      };
    },
  },
  "durable: events wait behind a full outbox": {
    says: [/outbox_full/, /room\/1/],
    withinS: 120,
    pages: "work_failing",
    async build(s) {
      const a = await s.start(A, durable());
      const event = { type: "add", text: "x".repeat(600_000) };
      a.host(
        "till",
        createMachine({
          on: { add: { actions: sendTo(refTo("room", "1"), event) } },
        }),
      );
      const add = () => a.actor("till", "1").enqueue({ type: "add" });
      // Without writes, a simulated node stops polling.
      a.host("hall", room);
      s.often(() => a.actor("hall", "1").ask({ type: "add" }));
      return {
        begin: () => s.sim.settle(add().then(add)),
        repair: () => a.host("room", room),
      };
    },
  },
  "durable: timers are due, and no node hosts their type": {
    says: [/egg/, /host/],
    withinS: 180,
    pages: "type_unhosted",
    async build(s) {
      const settings = durable(),
        a = await s.start(A, settings),
        b = await s.start(B, settings);
      const egg = createMachine({ after: { 60_000: { actions: ignore } } });
      b.host("egg", egg);
      await s.sim.settle(b.actor("egg", "1").create());
      return { begin: () => s.stop(b), repair: () => a.host("egg", egg) };
    },
  },
});
