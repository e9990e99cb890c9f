import assert from "node:assert/strict";
import type { Node } from "rookery";
import { effectId, type HostOptions, type StoredState } from "rookery/durable";
import { assign, createMachine, fromCallback, fromPromise } from "xstate";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { migrating } from "../support/migrations.ts";

const one = { concurrency: 1 };

class Payments extends Replicas {
  readonly started: { readonly key: string; readonly id: string }[] = [];
  isFailing = false;

  /** A payment takes a minute. Its work has the name `src`. */
  async host(src: string, options: HostOptions): Promise<Node> {
    const work = fromPromise<void, string>(({ input, self }) => {
      this.started.push({ key: input, id: effectId(self) });
      if (this.isFailing) return Promise.reject(new Error("504"));
      return new Promise((done) => this.sim.clock.setTimeout(done, 60_000));
    });
    const machine = createMachine(
      {
        version: src,
        context: ({ input }) => ({ key: input, tenant: "t" }),
        initial: "paying",
        on: { forget: { actions: assign({ tenant: undefined }) } },
        states: {
          paying: {
            invoke: {
              id: "payment",
              src,
              input: ({ context }) => context.key,
              onDone: "paid",
            },
          },
          paid: {},
        },
      },
      { actors: { [src]: work } },
    );
    const node = await this.start();
    node.host("payment", machine, options as never);
    await this.sim.advanceAsync(600);
    return node;
  }

  /** Leaves five payments that an earlier deployment hasn't finished. */
  async leave(options: HostOptions): Promise<void> {
    const node = await this.host("pay", options);
    for (const key of keysUpTo(5)) {
      await this.sim.settle(node.actor("payment", key).create(key));
    }
    await this.sim.settle(node.stop());
  }

  async paid(node: Node): Promise<number> {
    await this.sim.advanceAsync(400_000);
    return await node.count("payment", { state: "paid" });
  }
}

Deno.test("waiting work that is renamed keeps its order and effect id, and obeys its new limit", async () => {
  await using all = new Payments();
  await all.leave({ work: { pay: one } });
  const [interrupted] = all.started.splice(0);
  const node = await all.host("charge", {
    work: { charge: one },
    migrate: migrating((stored): StoredState => ({
      ...stored,
      children: { payment: { ...stored.children.payment!, src: "charge" } },
    })),
  });
  await all.sim.advanceAsync(5_000);
  assert.deepEqual(all.started, [interrupted]);
  assert.equal(await all.paid(node), 5);
  assert.deepEqual(all.started.map(({ key }) => key), keysUpTo(5));
});

Deno.test("waiting work that migrate removes leaves its queue", async () => {
  await using all = new Payments();
  await all.leave({ work: { pay: one } });
  const node = await all.host("charge", {
    migrate: migrating((stored) => ({
      ...stored,
      value: "paid",
      children: {},
    })),
  });
  assert.equal(await all.paid(node), 5);
  assert.deepEqual(await all.store.findQueues(), []);
});

Deno.test("stored work for which a new perKey has no key is reported, and shares one", async () => {
  await using all = new Payments();
  await all.leave({});
  all.started.length = 0;
  const node = await all.host("pay", {
    work: {
      pay: { perKey: { key: ({ context }) => context.shop.id, ...one } },
    },
  });
  assert.equal(all.started.length, 1);
  assert.equal(await all.paid(node), 5);
  assert.match(all.reported("actor_crashed")[4]!, /work.pay.perKey.key/);
});

Deno.test("work whose key is gone from the context gets its next attempt", async () => {
  await using all = new Payments();
  const node = await all.host("pay", {
    work: {
      pay: { attempts: 2, perKey: { key: ({ context }) => context.tenant } },
    },
  });
  const actor = node.actor("payment", "1");
  all.isFailing = true;
  await all.sim.settle(actor.create("1"));
  await all.sim.advanceAsync(100);
  await all.sim.settle(actor.ask({ type: "forget" }));
  all.isFailing = false;
  assert.equal(await all.paid(node), 1);
  assert.deepEqual(all.started, [all.started[0], all.started[0]]);
});

Deno.test("the callback of a parked actor stops when it gives up its place", async () => {
  await using all = new Replicas();
  const log: string[] = [];
  let attempts = 0;
  const listen = fromCallback(({ input }) => {
    log.push(`+${input}`);
    return () => log.push(`-${input}`);
  });
  const pay = fromPromise(() =>
    attempts++ ? Promise.resolve() : Promise.reject(new Error("504"))
  );
  const machine = createMachine(
    {
      context: ({ input }) => ({ key: input }),
      invoke: { src: "listen", input: ({ context }) => context.key },
      initial: "open",
      states: {
        open: { on: { pay: "paying" } },
        paying: { invoke: { src: "pay" } },
      },
    },
    { actors: { listen, pay } },
  );
  const node = await all.start();
  node.host("till", machine, { work: { listen: one, pay: { attempts: 1 } } });
  const a = node.actor("till", "a"), b = node.actor("till", "b");
  for (
    const call of [
      () => a.create("a"),
      () => b.create("b"),
      () => a.ask({ type: "pay" }),
      () => a.retry(),
      () => b.delete(),
    ]
  ) {
    await all.sim.settle<unknown>(call());
    await all.sim.advanceAsync(500);
  }
  assert.deepEqual(log, ["+a", "-a", "+b", "-b", "+a"]);
});

Deno.test("the work of child machines keeps its limit, key and effect id through failures and a crash", async () => {
  await using all = new Replicas();
  const { clock } = all.sim, starts: { id: string; atMs: number }[] = [];
  const pay = fromPromise(({ self }) => {
    const id = effectId(self), isKnown = starts.some((it) => it.id === id);
    starts.push({ id, atMs: clock.nowMs() });
    return new Promise<void>((done, fail) =>
      clock.setTimeout(() => isKnown ? done() : fail(new Error("504")), 1_000)
    );
  });
  const part = createMachine(
    { invoke: { src: "pay", input: "shop" } },
    { actors: { pay } },
  );
  const region = { invoke: { src: "part" } };
  const machine = createMachine(
    { type: "parallel", states: { a: region, b: region, c: region } },
    { actors: { part } },
  );
  const host = async (): Promise<Node> => {
    const node = await all.start();
    node.host("order", machine, {
      work: {
        pay: {
          attempts: 2,
          perKey: { key: ({ input }) => input as string, ...one },
        },
      },
    });
    return node;
  };
  const first = await host();
  for (const key of ["1", "2"]) {
    await all.sim.settle(first.actor("order", key).create(undefined));
  }
  await all.sim.advanceAsync(3_500);
  all.kill(first);
  const node = await host();
  await all.sim.advanceAsync(60_000);
  assert.deepEqual(
    [...Map.groupBy(starts, ({ id }) => id).values()].map((it) => it.length),
    Array(6).fill(2),
  );
  assert.ok(
    starts.slice(1).every(({ atMs }, at) => atMs - starts[at]!.atMs >= 1_000),
  );
  assert.doesNotMatch(all.reported("actor_crashed").join(), /perKey/);
  assert.equal(await node.count("order", { state: "c" }), 2);
});
