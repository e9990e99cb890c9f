import assert from "node:assert/strict";
import type { ByKey, Node } from "rookery";
import type { ActorFilter, DurableStore, HostOptions } from "rookery/durable";
import { assign, createMachine, setup } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";
import { minimalStore } from "./world.ts";

const order = setup({
  types: {
    context: {} as { boss?: string | number },
    events: {} as { type: "give"; boss: string | number } | { type: "ship" } | {
      type: "close";
    },
  },
}).createMachine({
  context: {},
  initial: "open",
  on: {
    give: { actions: assign({ boss: ({ event }) => event.boss }) },
    close: ".parcel",
  },
  states: {
    open: {
      type: "parallel",
      states: {
        bill: { initial: "due", states: { due: {} } },
        parcel: {
          initial: "packed",
          states: { packed: { on: { ship: "sent" } }, sent: {} },
        },
      },
    },
    parcel: { type: "final" },
  },
});

interface Actors {
  order: ByKey<typeof order, { boss: string | number | null }>;
}

const indexed: HostOptions<typeof order> = {
  index: { boss: ({ context }) => context.boss },
};

class Orders extends Replicas<Actors> {
  async host(options = indexed, store?: DurableStore): Promise<Node<Actors>> {
    const node = await this.start(store);
    node.host("order", order, options);
    await this.sim.advanceAsync(600);
    return node;
  }

  async give(
    node: Node<Actors>,
    bosses: readonly (string | number)[],
  ): Promise<void> {
    await this.sim.settle(
      Promise.all(
        bosses.map((boss, at) =>
          node.actor("order", `${at}`).ask({ type: "give", boss })
        ),
      ),
    );
  }

  /** Reads all pages, and compares them with the count. */
  async keys(
    node: Node<Actors>,
    filter: ActorFilter<Actors["order"]>,
  ): Promise<string> {
    const keys = [];
    let after: string | undefined;
    do {
      const { actors, next } = await this.sim.settle(
        node.list("order", { ...filter, limit: 2, after }),
      );
      keys.push(...actors.map(({ key }) => key));
      after = next;
    } while (after !== undefined && keys.length < 99);
    assert.equal(await node.count("order", filter), keys.length);
    return keys.join("");
  }
}

for (const isMinimal of [false, true]) {
  Deno.test(`lists find states within parallel ones (minimal store: ${isMinimal})`, async () => {
    await using all = new Orders();
    const node = await all.host(
      {},
      isMinimal ? minimalStore(all.store) : all.store,
    );
    await all.give(node, keysUpTo(9));
    for (const key of "178") {
      await all.sim.settle(node.actor("order", key).ask({ type: "ship" }));
    }
    await all.sim.settle(node.actor("order", "2").ask({ type: "close" }));
    assert.equal(await all.keys(node, { state: "open.parcel.sent" }), "178");
    assert.equal(await all.keys(node, { state: "open.bill" }), "01345678");
    assert.equal(await all.keys(node, { state: "parcel" }), "2");
    assert.equal(await all.keys(node, { status: "done" }), "2");
    assert.equal(
      await all.keys(await all.start(), { state: "open.parcel.sent" }),
      "178",
    );
  });
}

Deno.test("lists find states whose names contain commas and dots", async () => {
  await using all = new Replicas();
  const node = await all.start();
  node.host(
    "order",
    createMachine({
      type: "parallel",
      states: {
        "bill, first": { initial: "v1.due", states: { "v1.due": {}, v1: {} } },
        parcel: {
          initial: "packed, not sent",
          states: { "packed, not sent": {}, packed: {}, "v2.sent": {} },
        },
      },
    }),
  );
  await all.sim.settle(node.actor("order", "1").create(undefined));
  const counts = {
    "bill, first": 1,
    "bill, first.v1.due": 1,
    "bill, first.v1": 0,
    "parcel.packed, not sent": 1,
    "parcel.packed": 0,
    "parcel.v2.sent": 0,
  };
  for (const [state, count] of Object.entries(counts)) {
    assert.equal(await node.count("order", { state }), count, state);
  }
  const state = "parcel.packed, not sent";
  assert.equal(await (await all.start()).count("order", { state }), 1);
});

Deno.test("fields follow the state at once, and values stay apart", async () => {
  await using all = new Orders();
  const node = await all.host();
  const long = "é\0".repeat(5_000);
  const bosses = ["1", 1, "null", `${long}a`, `${long}b`, ""];
  await all.give(node, bosses);
  await all.sim.settle(node.actor("order", "6").create());
  for (const [at, boss] of [...bosses, null].entries()) {
    assert.equal(await all.keys(node, { where: { boss } }), `${at}`);
  }
  await all.give(node, ["mia", "mia", "mia"]);
  await all.sim.settle(node.actor("order", "1").ask({ type: "close" }));
  await all.sim.settle(node.actor("order", "0").delete());
  await all.give(node, ["mia"]);
  assert.equal(
    await all.keys(await all.start(), {
      state: "open",
      where: { boss: "mia" },
    }),
    "02",
  );
  assert.equal(await all.keys(node, { where: { boss: 1 } }), "");
});

Deno.test("a new field is filled in, also for what an older replica writes during the deployment", async () => {
  await using all = new Orders();
  const older = await all.host({});
  await all.give(older, Array(1_100).fill("mia"));
  await all.sim.settle(older.actor("order", "99").ask({ type: "close" }));
  const newer = await all.start();
  newer.host("order", order, indexed);
  const count = (boss: string) =>
    all.sim.settle(newer.count("order", { where: { boss } }));
  assert.equal(await count("mia"), 1_100);
  await all.give(older, ["tom", "tom"]);
  assert.equal(await count("mia"), 1_098);
  await all.sim.settle(older.stop());
  await all.sim.advanceAsync(1_000);
  assert.equal(await count("tom"), 2);
});

Deno.test("a field that throws is reported, and stops no event", async () => {
  await using all = new Orders();
  const node = await all.host({
    index: { boss: ({ context }) => (context.boss as string).trim() },
  });
  await all.give(node, [5, "mia "]);
  assert.equal(await all.keys(node, { where: { boss: "mia" } }), "1");
  assert.equal(await all.keys(node, { where: { boss: null } }), "");
  assert.match(
    all.reported("actor_crashed").join(),
    /order\/0.*Cannot compute index.boss/,
  );
});

Deno.test("a condition that can't be understood is refused, and never left out", async () => {
  await using all = new Orders();
  const node = await all.host();
  // @ts-expect-error It is nested.
  await assert.rejects(node.list("order", { state: "sent" }), /no state/);
  // @ts-expect-error It isn't declared.
  await assert.rejects(node.list("order", { where: { x: 1 } }), /no field/);
  for (
    const bad of [
      { where: { boss: undefined } },
      { where: new Map() },
      { boss: "mia" },
      { status: "deleted" },
      { limit: 0 },
      { after: 5 },
    ]
  ) {
    await assert.rejects(
      node.list("order", bad as never),
      new RegExp(Object.keys(bad)[0]!),
    );
  }
});

Deno.test("only a change of a field or the state writes terms, and other types write none", async () => {
  for (const [options, writes] of [[indexed, 2], [{}, 0]] as const) {
    await using all = new Orders();
    let written = "";
    const node = await all.host(
      options,
      intercepted(
        all.store,
        (call, _, given) => (written += JSON.stringify(given), call()),
      ),
    );
    for (const boss of ["mia", "mia", "tom"]) await all.give(node, [boss]);
    assert.equal(
      written.match(/"terms"|ticket|schedules/g)?.length ?? 0,
      writes,
    );
  }
});
