/**
 * A row's outcome is what has happened, with and without details.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { defineOverlay, problemsOf, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { recentEvents } from "rookery/inspector";
import { simulation } from "rookery/sim";
import { assign } from "xstate";
import { isFullRun } from "../../support/sim_scenario.ts";
import { Cluster, kinds, startActor } from "./cluster.ts";

/** Throws if it gets a bill twice, or one without a number. */
const wallet = {
  context: { bills: [] },
  on: {
    spend: {
      actions: assign(({ context: { bills }, event: { bill } }: any) => {
        if (bill === undefined || bills.includes(bill)) {
          throw new Error("bad bill");
        }
        return { bills: [...bills, bill] };
      }),
    },
  },
};

for (const setting of ["recent_events", "recent_details"]) {
  const start = (cluster: Cluster) =>
    cluster.start({ [setting]: true, durable: { store: new MemoryStore() } });

  Deno.test(`with ${setting}, each request has one row: handled the first time, and then duplicate`, async () => {
    for (let seed = 1; seed <= (isFullRun ? 100 : 2); seed++) {
      await using cluster = new Cluster(seed);
      const { sim } = cluster, node = await start(cluster);
      const { random } = sim.host("10.0.0.9");
      const below = (limit: number) => Math.floor(random.next() * limit);
      for (const kind of ["keyed", "saved", "durable"] as const) {
        const actor = startActor(node, kind, kind, wallet);
        const expected: string[] = [], paid = new Set<number>();
        const spend = () => {
          const bill = below(12), id = `bill-${bill}`;
          const shownId = setting === "recent_details" ? id : "";
          expected.push(
            `{"bill":${bill}} ${
              paid.has(bill) ? `duplicate ${shownId}` : "handled "
            }`,
          );
          paid.add(bill);
          return actor.ask({ type: "spend", bill }, { id });
        };
        for (let round = 0; round < 15; round++) {
          await sim.settle(
            Promise.all(Array.from({ length: 1 + below(3) }, spend)),
          );
        }
        const { events } = await cluster.search("spend", { actor: actor.name });
        const rows = events.map((it) =>
          `${it.payload} ${it.outcome} ${it.requestId ?? ""}`
        );
        assert.deepEqual(rows.sort(), expected.sort(), `seed ${seed}, ${kind}`);
      }
      const problems = await sim.settle(problemsOf(node));
      assert(
        problems.every(({ kind }) => kind !== "code_failed"),
        `seed ${seed}`,
      );
    }
  });

  Deno.test(`with ${setting}, a repeated request gets its answer, and shows as a duplicate`, async () => {
    await using cluster = new Cluster();
    const node = await start(cluster);
    const id = "7";
    for (const kind of ["keyed", "saved", "durable"] as const) {
      const actor = startActor(node, kind, kind, wallet);
      for (let attempt = 0; attempt < 2; attempt++) {
        await cluster.sim.settle(actor.ask({ type: "spend", bill: 1 }, { id }));
      }
      const found = await cluster.search("duplicate", { actor: actor.name });
      assert.deepEqual(
        found.events.map((it) => it.requestId),
        [setting === "recent_details" ? "7" : undefined],
      );
    }
  });

  Deno.test(`with ${setting}, a new request that throws is a failure and a problem`, async () => {
    await using cluster = new Cluster();
    const { sim } = cluster, node = await start(cluster);
    const actor = startActor(node, "durable", "wallet", wallet);
    for (const bill of [1, 2]) {
      await sim.settle(actor.ask({ type: "spend", bill }, { id: `${bill}` }));
    }
    await assert.rejects(
      sim.settle(actor.ask({ type: "spend" }, { id: "new" })),
    );
    assert.deepEqual(await cluster.lines("bad bill"), [
      "a wallet/1 spend failed",
    ]);
    const problems = await sim.settle(problemsOf(node));
    assert.equal(problems.find(({ kind }) => kind === "code_failed")?.count, 1);
  });

  Deno.test(`with ${setting}, a failed async action is found by its event's id`, async () => {
    await using cluster = new Cluster();
    const node = await start(cluster);
    const actions = () => Promise.reject(new Error("bounced"));
    for (const kind of kinds) {
      const actor = startActor(node, kind, kind, { on: { mail: { actions } } });
      actor.send({ type: "mail", order: `o-${kind}` });
      await cluster.sim.advanceAsync(10_000);
      assert.deepEqual(await cluster.lines(`o-${kind}`), [
        `a ${actor.name} mail handled`,
        `a ${actor.name} mail failed`,
      ]);
    }
  });

  Deno.test(`with ${setting}, an event after which an always runs an action is handled`, async () => {
    await using cluster = new Cluster();
    const actor = startActor(await start(cluster), "named", "bell", {
      always: { guard: ({ event }: any) => event.isLoud, actions() {} },
    });
    for (const isLoud of [true, false]) actor.send({ type: "knock", isLoud });
    assert.deepEqual(await cluster.lines("knock"), [
      "a bell knock handled",
      "a bell knock ignored",
    ]);
  });
}

Deno.test("an event that publish refuses has no row", async () => {
  const sim = simulation({ seed: 1 }), town = defineOverlay("town");
  const overlays = { town: { symmetric_key: "0123456789abcdef".repeat(2) } };
  const settings = {
    topologies: {},
    warnings: false,
    recent_events: true,
    overlays,
  };
  const here = "10.0.0.1", there = "10.0.0.2";
  const node = await sim.settle(startNode(settings, sim.host(here)));
  town.via(await sim.settle(startNode(settings, sim.host(there)))).on(
    "scan",
    () => {},
  );
  await sim.advanceAsync(5_000);
  let count = 0;
  assert.throws(() => {
    for (; count < 1_000; count++) {
      town.via(node).publish({
        type: "scan",
        id: `s-${count}`,
        image: "x".repeat(30_000),
      });
    }
  }, { reason: "queue_full" });
  assert.match(recentEvents([node], `s-${count}`), /^No matches/);
  assert.match(recentEvents([node], `s-${count - 1}`), /scan +published/);
  // A clean stop would deliver all 16 MiB first.
  for (const host of [here, there]) sim.network.host(host).kill();
});
