/**
 * The rule: a sender's new events arrive once and in order, whatever has become of its store.
 *
 * A till sends to two other stores. It is killed, gets an empty store or a backup, and boots with any date. Recipients go away,
 * or return to a backup. They must get all events except those of which every copy was destroyed, and one that is away holds
 * up no other.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { MemoryStore, refTo } from "rookery/durable";
import { SeededRandom, type Simulation, simulation } from "rookery/sim";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  enqueueActions,
  sendTo,
} from "xstate";
import { scenario } from "../support/sim_scenario.ts";
import { intercepted } from "../support/store_link.ts";

const patient = { timeoutMs: 120_000 }, recipients = ["bill", "stock"];

const list = createMachine({
  context: { orders: [] as number[] },
  on: {
    order: {
      actions: assign({
        orders: ({ context, event }) => [...context.orders, event.n],
      }),
    },
  },
});
const outbox = createMachine({
  on: {
    order: {
      actions: enqueueActions(({ enqueue, event }) => {
        for (const type of recipients) enqueue.sendTo(refTo(type, "1"), event);
      }),
    },
  },
});

/** The calls that have made a store, and the orders that it is known to have. */
interface Disk {
  readonly calls: [method: string, given: unknown[]][];
  orders: number[];
}

/** A computer with a store of its own, which hosts one type. */
class Box {
  store = new MemoryStore();
  disk: Disk = { calls: [], orders: [] };
  backup: Disk | undefined;
  node: Node | undefined;
  /** The orders that it may lack. */
  readonly excused = new Set<number>();
  kill = (): void => {};
  readonly type: string;
  readonly machine: AnyStateMachine;

  constructor(type: string, machine: AnyStateMachine) {
    this.type = type;
    this.machine = machine;
  }

  backUp(): void {
    this.backup = structuredClone(this.disk);
  }

  /** Without a backup, the store is empty. Returns the orders that are lost. */
  async restore(): Promise<number[]> {
    const { orders } = this.disk;
    this.disk = structuredClone(this.backup ?? { calls: [], orders: [] });
    this.store = new MemoryStore();
    for (const [method, given] of structuredClone(this.disk.calls)) {
      await Reflect.get(this.store, method).apply(this.store, given);
    }
    return orders.filter((n) => !this.disk.orders.includes(n));
  }
}

class Restaurant {
  readonly sim: Simulation;
  readonly till = new Box("outbox", outbox);
  readonly others = recipients.map((type) => new Box(type, list));
  last = 0;
  #hosts = 0;

  constructor(seed: number) {
    this.sim = simulation({ seed });
  }

  async open(): Promise<void> {
    for (const box of [...this.others, this.till]) {
      if (!box.node) await this.boot(box);
    }
  }

  async boot(box: Box, aheadMs = 0): Promise<void> {
    const address = `10.0.0.${++this.#hosts}`, world = this.sim.host(address);
    let isDead = false;
    box.kill = () => {
      isDead = true;
      world.clock.sleep();
    };
    const store = intercepted(box.store, async (call, method, given) => {
      await new Promise<void>((resolve) => world.clock.setTimeout(resolve, 2));
      if (isDead) await new Promise(() => {});
      if (/^(append|addLetter|(take|renew|end)Lease)$/.test(String(method))) {
        box.disk.calls.push([String(method), structuredClone(given)]);
      }
      return await call();
    });
    world.clock.aheadMs = aheadMs;
    const connect = (box === this.till ? this.others : [this.till]).flatMap((
      { node },
    ) => node?.name ?? []);
    box.node = await this.sim.settle(startNode({
      name: `box@${address}`,
      topologies: {},
      warnings: false,
      durable: { store },
      distribution: { cookie: "32 random characters, not a word", connect },
    }, world));
    box.node.host(box.type, box.machine);
  }

  async stop(box: Box): Promise<void> {
    await this.sim.settle(box.node!.stop());
    box.node = undefined;
  }

  async order(): Promise<void> {
    const event = { type: "order", n: ++this.last };
    await this.sim.settle(
      this.till.node!.actor("outbox", "1").ask(event, patient),
    );
    this.till.disk.orders.push(event.n);
  }

  /** Lets all arrive that can, and checks the recipients that are up. */
  async check(): Promise<void> {
    await this.sim.advanceAsync(45_000);
    for (const { node, type, disk, excused } of this.others) {
      if (!node) continue;
      disk.orders =
        (await this.sim.settle(node.actor(type, "1").snapshot(patient))).context
          .orders;
      const wanted = Array.from({ length: this.last }, (_, at) => at + 1)
        .filter((n) => disk.orders.includes(n) || !excused.has(n));
      assert.deepEqual(disk.orders, wanted);
    }
  }

  async restoreTill(): Promise<void> {
    for (const n of await this.till.restore()) {
      for (const { disk, excused } of this.others) {
        if (!disk.orders.includes(n)) excused.add(n);
      }
    }
  }

  async restoreRecipient(box: Box): Promise<void> {
    await this.stop(box);
    for (const n of await box.restore()) box.excused.add(n);
    await this.boot(box);
    // An older backup of the till would bring lost events back, behind later ones.
    this.till.backUp();
  }
}

scenario(
  "a sender's new events arrive once and in order, whatever has become of its store",
  async (seed) => {
    const all = new Restaurant(seed),
      { till } = all,
      random = new SeededRandom(seed);
    const pick = <Item>(...items: Item[]): Item =>
      items[Math.floor(random.next() * items.length)]!;
    await all.open();
    for (let round = 0; round < 12; round++) {
      for (let left = pick(1, 2, 3, 4); left > 0; left--) await all.order();
      const fault = pick(
        "kill",
        "backup",
        "backup",
        "restore",
        "restore",
        "empty",
        "away",
        "mirror",
      );
      const other = pick(...all.others);
      await all.sim.advanceAsync(Math.floor(random.next() * 12));
      if (fault === "backup") till.backUp();
      if (pick(true, false) || fault === "mirror") await all.check();
      if (fault === "away") {
        await (other.node ? all.stop(other) : all.boot(other));
      }
      if (fault === "mirror" && other.node) {
        if (other.backup) await all.restoreRecipient(other);
        else other.backUp();
      }
      if (["kill", "restore", "empty"].includes(fault)) {
        till.kill();
        if (fault === "empty") till.backup = undefined;
        if (fault !== "kill") await all.restoreTill();
        await all.boot(till, pick(0, -3e10, 3e10, -60_000));
      }
    }
    await all.open();
    await all.check();
  },
  { count: 32 },
);

scenario(
  "stored events wait while the actor that passes them on has a full outbox",
  async (seed) => {
    const all = new Restaurant(seed), { sim, till } = all;
    const random = new SeededRandom(seed), [bill, stock] = all.others;
    // An outbox has room for eleven of these.
    const text = "x".repeat(90_000),
      orders = Array.from({ length: 30 }, (_, n) => n);
    const waiter = createMachine({
      on: {
        order: { actions: sendTo(refTo("outbox", "1"), ({ event }) => event) },
      },
    });
    await all.open();
    await all.stop(bill!);
    stock!.node!.host("far", waiter);
    till.node!.host("near", waiter);
    for (const n of orders) {
      const type = ["far", "near", "outbox"][n % 3]!;
      const actor = till.node!.actor(type, "1");
      // A short one would fit, but must not overtake.
      const isLong = n < 27 && (n >= 15 || random.next() < 0.8);
      const event = { type: "order", n, text: isLong ? text : "" };
      await sim.settle<unknown>(
        type === "outbox" ? actor.enqueue(event) : actor.ask(event, patient),
      );
    }
    await sim.advanceAsync(3_000);
    // A caller is still told at once.
    const extra = { type: "order", n: -1, text: text.repeat(2) };
    await assert.rejects(
      sim.settle(till.node!.actor("outbox", "1").ask(extra)),
      /have not arrived yet/,
    );
    if (random.next() < 0.5) {
      till.kill();
      await all.boot(till);
    }
    await all.boot(bill!);
    await sim.advanceAsync(45_000);
    const bySender = (list: number[]) => Object.groupBy(list, (n) => n % 3);
    for (const { node, type } of all.others) {
      const { context } = await sim.settle(node!.actor(type, "1").snapshot());
      assert.deepEqual(bySender(context.orders), bySender(orders));
    }
  },
  { count: 3 },
);

Deno.test("events of several leases wait only for their own recipient, and count once after their receipts have expired", async () => {
  const all = new Restaurant(1), { till, others } = all, bill = others[0]!;
  await all.open();
  await all.stop(bill);
  for (let lease = 0; lease < 3; lease++) {
    await all.order();
    await all.check();
    await all.stop(till);
    await all.boot(till);
  }
  await all.boot(bill);
  await all.check();
  await all.order();
  till.backUp();
  await all.check();
  await all.stop(till);
  await all.stop(bill);
  await bill.store.removeExpired(all.sim.clock.wallMs() + 200 * 86_400_000);
  await till.restore();
  await all.open();
  await all.order();
  await all.check();
});
