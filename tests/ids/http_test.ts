// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { ActorError, fromHandlers, postpone } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";
import { outerError } from "../../src/protocol/messaging/request.ts";
import { alone } from "../handlers/cases.ts";
import { as, RestWorld, users } from "../http/rest_world.ts";
import {
  type Cluster,
  kinds,
  movingKinds,
  name,
  testKinds,
} from "../postpone/cluster.ts";
import { shop } from "../postpone/machines.ts";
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

const vouchers = fromHandlers({
  context: { n: 0 },
  handlers: {
    draw: ({ context }, { user }: any) => `${++context.n} for ${user}`,
    paid: ({ context }) => ++context.n,
    overdraw: ({ refuse }, { user }: any) => refuse(`${user} is broke`),
    noise: () => {},
  },
});

/** Without `identify`. Its `authorize` adds the user, if the request names one. */
async function voucherShop(cluster: Cluster) {
  const { node, actor } = await alone(cluster, vouchers);
  const spawned = cluster.kind === "named", { clock } = cluster.sim;
  const api = serve(node as any, {
    [name]: {
      events: ["draw", "paid", "overdraw"],
      authorize: ({ request }: any) => {
        const user = request.headers.get("user");
        return !user || { add: { user } };
      },
      view: { snapshot: () => ({}), replies: { draw: (it: string) => it } },
      spawned,
    },
  } as any, { clock });
  const post = async (user: string, type: string, id = "1", more = {}) => {
    const key = spawned ? undefined : "1";
    const response = await cluster.settle(api(
      new Request("http://localhost/api/ask", {
        method: "POST",
        headers: {
          "content-type": "application/json",
          "idempotency-key": id,
          user,
        },
        body: JSON.stringify({ type: name, key, event: { type }, ...more }),
      }),
    ));
    const { reply, reason, code } = await response.json();
    return reply ?? reason ?? code ?? response.status;
  };
  return { actor, post, count: async () => (await cluster.contextOf(actor)).n };
}

testKinds(
  kinds,
  "without identify, a repeat gets the first reply or reason only if authorize has added equal fields",
  async (cluster) => {
    const { post, count } = await voucherShop(cluster);
    assert.equal(await post("ann", "draw"), "1 for ann");
    assert.equal(await post("bob", "draw"), "processed");
    assert.equal(await post("", "draw"), "processed");
    assert.equal(await post("ann", "draw"), "1 for ann");
    assert.equal(await post("ann", "overdraw"), "ann is broke");
    assert.equal(await post("bob", "overdraw"), "refused");
    assert.equal(await post("ann", "overdraw"), "ann is broke");
    // A call that shows no reply has nothing to give away.
    for (const user of ["ann", "bob"]) {
      assert.equal(await post(user, "paid"), 200);
    }
    for (const id of ["undefined", "null", '"null"']) {
      assert.equal(await post("ann", "draw", id), "invalid");
    }
    assert.equal(await count(), 2);
    // An id that claims to be made up by a client has no digest. A durable actor takes that event as a new one.
    const place = {
      lane: "bobs-lane",
      n: 1,
      keep: 1,
      attempt: 0,
      patience: [null, 0],
    };
    assert.match(await post("bob", "draw", "1", { place }), /^processed|bob$/);
  },
);

testKinds(
  movingKinds,
  "a page's call keeps its reply while it waits or is retried, although authorize adds the time",
  async (cluster) => {
    const { node, actor } = await alone(cluster, shop());
    const { clock } = cluster.sim;
    let at = 0, losses = 0;
    const api = serve(node as any, {
      [name]: {
        events: ["buy"],
        authorize: ({ operation }: any) =>
          operation !== "send" || { add: { at: ++at } },
        view: { snapshot: () => ({}), replies: { buy: (it: number) => it } },
      },
    } as any, { clock });
    const fetch = async (url: string, init: RequestInit) => {
      const response = await api(new Request(url, init));
      if (losses === 0) return response;
      losses--;
      await response.text();
      throw new TypeError("The response was lost");
    };
    const open = (): any =>
      connect("http://localhost/api", { clock, fetch } as any);
    using ann = open(), bob = open();
    const buy = (client: any, n: number) =>
      client.actor(name, "1").ask(
        { type: "buy", n },
        { id: `order ${n}`, timeoutMs: 60_000 },
      );
    const waiting = buy(ann, 1);
    void cluster.sleep(15_000).then(() => actor.send({ type: "open" }));
    assert.deepEqual(await cluster.outcomes([waiting]), [1]);
    losses = 1;
    assert.deepEqual(await cluster.outcomes([buy(ann, 2)]), [2]);
    // Another call may be another user's, also on the same page, and also if it is retried.
    for (const client of [bob, ann]) {
      losses = 1;
      assert.deepEqual(await cluster.outcomes([buy(client, 1)]), ["processed"]);
    }
    assert.deepEqual((await cluster.contextOf(actor)).log, [1, 2]);
  },
);

testKinds(
  kinds,
  "a repeat whose reply is no longer kept fails as processed, unless it shows no reply",
  async (cluster) => {
    const { actor, post, count } = await voucherShop(cluster);
    const user = "ann".repeat(400);
    const draw = () =>
      cluster.settle(actor.ask({ type: "draw", user }, { id: "1" }));
    await draw();
    await post(user, "draw");
    await post(user, "paid");
    await crowd(cluster, actor);
    await assert.rejects(draw(), { name: "ActorError", code: "processed" });
    assert.equal(await post(user, "draw"), "processed");
    assert.equal(await post(user, "paid"), 200);
    assert.equal(await count(), 3);
  },
);

Deno.test("the processed of a nested ask doesn't pass for the outer one's success", () => {
  const error = outerError(new ActorError("a has processed it", "processed"));
  assert.equal(Object(error).code, undefined);
  const own = Object.assign(new Error("Mine"), { code: "processed" });
  assert.equal(outerError(own), own);
});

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
    assert.equal((await post("ask", tip(5), "undefined")).status, 422);
    const actor = query
      ? world.node.actor("till", "1")
      : world.node.actor("till");
    assert.equal((await world.done<any>(actor.snapshot())).context.cents, 10);
  });
}
