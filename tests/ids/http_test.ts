// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { postpone } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";
import { alone } from "../handlers/cases.ts";
import { as, RestWorld, users } from "../http/rest_world.ts";
import { type Cluster, kinds, name, testKinds } from "../postpone/cluster.ts";
import { crowd, till } from "./cases.ts";

/** Serves the actor with an `authorize` that adds another value to each attempt. */
async function served(cluster: Cluster, machine: any = till) {
  const { node, actor } = await alone(cluster, machine);
  const spawned = cluster.kind === "named", { clock } = cluster.sim;
  let attempt = 0;
  const api = serve(node as any, {
    [name]: {
      events: ["tip", "sell"],
      authorize: () => ({ add: { attempt: attempt++ } }),
      view: () => ({}),
      spawned,
    },
  } as any, { clock });
  const key = spawned ? [] : ["1"];
  const post = async (operation: string, event: object, id: string) => {
    const response = await cluster.settle(api(
      new Request(`http://localhost/api/${operation}`, {
        method: "POST",
        headers: { "content-type": "application/json", "idempotency-key": id },
        body: JSON.stringify({ type: name, key: key[0], event }),
      }),
    ));
    return { ...await response.json(), status: response.status };
  };
  const client: any = connect("http://localhost/api", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  const page = client.actor(name, ...key);
  return { actor, post, page, [Symbol.dispose]: () => client.close() };
}

const tip = (cents: number) => ({ type: "tip", cents });

testKinds(
  kinds,
  "serve compares what the client has sent, and not what authorize adds",
  async (cluster) => {
    using world = await served(cluster);
    const { actor, post, page } = world;
    for (const round of [1, 2]) {
      for (const operation of ["ask", "send"]) {
        assert.equal((await post(operation, tip(5), operation)).status, 200);
        const { status, code } = await post(operation, tip(6), operation);
        assert.deepEqual([status, code], [422, "reused"]);
      }
      await cluster.settle(page.send(tip(5), { id: "own" }));
      await assert.rejects(cluster.settle(page.send(tip(6), { id: "own" })), {
        code: "reused",
        isUncertain: false,
      });
      // A refusal holds up no later event, and those of a page are all different.
      await cluster.settle(page.ask(tip(1)));
      assert.equal((await cluster.contextOf(actor)).cents, 15 + round);
      if (round === 1) await crowd(cluster, actor);
    }
    const sell = () => post("ask", { type: "sell" }, "sale");
    assert.match((await sell()).detail, /current state/);
    assert.match((await sell()).detail, /is a repeat/);
  },
);

testKinds(
  kinds,
  "a postponed event with an Idempotency-Key waits five minutes for a retry",
  async (cluster) => {
    using world = await served(
      cluster,
      createMachine({
        initial: "closed",
        states: {
          closed: { on: { tip: postpone, open: "open" } },
          open: { on: { tip: "tipped" } },
          tipped: {},
        },
      } as any),
    );
    assert.equal((await world.post("ask", tip(5), "a")).status, 504);
    assert.equal((await world.post("ask", tip(6), "a")).status, 422);
    await cluster.advance(310_000);
    await cluster.settle(world.actor.ask({ type: "open" }));
    assert.equal((await cluster.settle(world.actor.snapshot())).value, "open");
    assert.equal((await world.post("ask", tip(6), "a")).status, 200);
  },
);

for (const query of ["", "?key=1"]) {
  Deno.test(`REST: an Idempotency-Key stands for one event (${query ? "durable" : "named"})`, async () => {
    await using world = await RestWorld.start(
      users,
      undefined,
      undefined,
      {},
      { durable: { store: new MemoryStore() } },
    );
    if (query) world.node.host("till", till);
    else world.node.spawn("till", till);
    const post = (operation: string, json: object, id: string) =>
      world.ask("POST", `/v1/actors/till/${operation}${query}`, {
        as: as.root,
        json,
        headers: { "idempotency-key": id },
      });
    for (const operation of ["ask", "send"]) {
      const statuses = [];
      for (const cents of [5, 5, 6]) {
        statuses.push((await post(operation, tip(cents), operation)).status);
      }
      const ok = operation === "send" && !query ? 202 : 200;
      assert.deepEqual(statuses, [ok, ok, 422]);
    }
    const actor = query
      ? world.node.actor("till", "1")
      : world.node.actor("till");
    assert.equal((await world.done<any>(actor.snapshot())).context.cents, 10);
  });
}
