/**
 * The samples as durable actors on two nodes, with concurrent callers, under all faults of `explore`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type AnyActors, type Node, startNode } from "rookery";
import { explore, type ExploreHost, type StartCluster } from "rookery/sim";
import { isFullRun } from "../support/sim_scenario.ts";
import {
  account,
  answerOf,
  openingCents,
  orderWith,
  seatWith,
  tellerWith,
} from "./samples.ts";

const options = { runs: isFullRun ? 100 : 4, limitMs: 600_000 };

async function startTwo(
  start: StartCluster,
  host: (node: Node<AnyActors>, call: ExploreHost["call"]) => void,
) {
  const app = async ({ world, store, call }: ExploreHost) => {
    const node = await startNode({ topologies: {}, durable: { store } }, world);
    host(node, call);
    return node;
  };
  const cluster = await start({ a: app, b: app });
  /** A client repeats the request until it has an answer or a refusal. Each actor gets each event once. */
  const ask = <Event extends { type: string }>(
    type: string,
    key: string,
    event: Event,
  ): Promise<unknown> => {
    const once = { id: JSON.stringify(event), timeoutMs: 200_000 };
    return cluster.request((node) =>
      answerOf(node.actor(type, key).ask(event, once))
    );
  };
  return { cluster, ask };
}

Deno.test("under faults, a bank moves exactly the money of the transfers that it confirms", async () => {
  await explore(async (start) => {
    const { cluster, ask } = await startTwo(start, (node) => {
      node.host("account", account);
      node.host("teller", tellerWith());
    });
    const cents = 450, type = "transfer";
    const out = { from: "ann", to: "bob" }, back = { from: "bob", to: "ann" };
    const ways = [back, out, out, out, out, out];
    const answers = await Promise.all(
      ways.map((way, at) => ask("teller", `${at}`, { type, ...way, cents })),
    );
    const refusals = answers.filter((answer) => typeof answer !== "number");
    assert.deepEqual(new Set(refusals), new Set(["insufficient"]));
    const done = ways.filter((_, at) => typeof answers[at] === "number");
    const moved = done.reduce(
      (sum, way) => sum + (way === out ? cents : -cents),
      0,
    );
    assert.ok(moved > 0 && moved <= openingCents, `Moved ${moved}`);
    await cluster.eventually(async ({ a }) => {
      const centsOf = async (key: string) =>
        (await a.actor("account", key).snapshot()).context.cents;
      assert.deepEqual(
        [await centsOf("ann"), await centsOf("bob")],
        [openingCents - moved, openingCents + moved],
      );
    });
  }, options);
});

Deno.test("under faults, a seat is sold to the only user who is charged", async () => {
  await explore(async (start) => {
    const charges = new Map<string, string>();
    const { cluster, ask } = await startTwo(start, (node, call) => {
      const charge = (user: string, id: string) =>
        call("bank", () => user !== "poor" && charges.set(id, user).has(id));
      node.host("seat", seatWith(charge, 3_600_000));
    });
    cluster.always(() => void assert.ok(charges.size <= 1, "Charged twice"));
    const buy = async (seat: string, user: string) => {
      const held = await ask("seat", seat, { type: "hold", user });
      return held === "held" ? ask("seat", seat, { type: "pay", user }) : held;
    };
    const users = ["ann", "bob", "cy", "di"];
    const [declined, ...answers] = await Promise.all([
      buy("1B", "poor"),
      ...users.map((user) => buy("1A", user)),
    ]);
    assert.equal(declined, "declined");
    assert.deepEqual(answers.toSorted(), ["sold", "taken", "taken", "taken"]);
    const holder = users[answers.indexOf("sold")];
    await cluster.eventually(async ({ a }) => {
      const { context } = await a.actor("seat", "1A").snapshot();
      assert.deepEqual(context, { holder, sold: true });
      assert.deepEqual([...charges.values()], [holder]);
    });
  }, options);
});

Deno.test("under faults, an order is charged once, and either shipped or refunded", async () => {
  await explore(async (start) => {
    const charges = new Set<string>(), refunds = new Set<string>();
    const parcels = new Map<string, boolean>();
    // Every other parcel is out of stock, so the post must remember its answers.
    const ship = (id: string) =>
      parcels.get(id) ?? parcels.set(id, parcels.size % 2 === 0).get(id)!;
    const { cluster, ask } = await startTwo(start, (node, call) => {
      const order = orderWith({
        charge: (id) => call("bank", () => void charges.add(id)),
        ship: (id) => call("post", () => ship(id)),
        refund: (id) => call("bank", () => void refunds.add(id)),
      });
      node.host("order", order);
    });
    const keys = ["1", "2", "3", "4"];
    const answers = await Promise.all(
      keys.map((key) => ask("order", key, { type: "place" })),
    );
    assert.deepEqual(
      answers.toSorted(),
      ["refunded", "refunded", "shipped", "shipped"],
    );
    await cluster.eventually(async ({ a }) => {
      assert.deepEqual([charges.size, parcels.size, refunds.size], [4, 4, 2]);
      for (const [at, key] of keys.entries()) {
        const { context } = await a.actor("order", key).snapshot();
        assert.equal(context.status, answers[at]);
      }
    });
  }, options);
});
