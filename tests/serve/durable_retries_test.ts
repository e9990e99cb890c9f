// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { placeOf, rememberInLane } from "../../src/durable/format/lanes.ts";
import { newBookkeeping, repeated } from "../../src/durable/format/record.ts";
import { Replicas } from "../durable/replicas.ts";

async function fund(batches: boolean, padding = "") {
  const all = new Replicas<any>(), node: any = await all.start();
  const { clock } = all.sim.host("10.0.0.9");
  const pay = [
    assign({ paid: ({ context }: any) => context.paid + 1 }),
    reply((({ context }: any) => context.paid) as never),
  ];
  node.host(
    "fund",
    createMachine({
      context: { paid: 0, padding },
      on: { pay: { actions: pay }, like: { actions() {} } },
    } as any),
  );
  const view = { snapshot: () => ({}), replies: { pay: (n: number) => n } };
  const exposed = { fund: { events: ["pay"], authorize: () => true, view } };
  const api = serve(node, exposed as any, { clock, batches });
  const network = { loses: "nothing" };
  const client = connect<any>("http://localhost/api", {
    clock,
    async fetch(url, init) {
      if (network.loses === "requests") throw new TypeError("offline");
      const response = await api(new Request(url, init));
      if (network.loses === "nothing") return response;
      network.loses = "requests";
      await response.text();
      throw new TypeError("offline");
    },
  });
  const actor: any = client.actor("fund", "1");
  return Object.assign(all, {
    network,
    own: node.actor("fund", "1"),
    pay: (options?: object) => actor.ask({ type: "pay" }, options),
  });
}

for (const batches of [false, true]) {
  for (const size of [0, 5_000]) {
    Deno.test(`a client's retries count once at a busy durable actor, and get their replies (batches: ${batches}, ${size} characters)`, async () => {
      await using it = await fund(batches, "x".repeat(size));
      for (const _ of "12") await it.sim.settle(it.pay());
      it.network.loses = "answers";
      const paid = Promise.all([it.pay(), it.pay({ id: "own" }), it.pay()]);
      await it.sim.advanceAsync(100);
      for (let n = 0; n < 400; n++) {
        await it.sim.settle(it.own.ask({ type: "like" }, { id: `${n}` }));
      }
      it.network.loses = "nothing";
      assert.deepEqual(await it.sim.settle(paid), [3, 4, 5]);
      assert.equal(await it.sim.settle(it.pay()), 6);
    });
  }

  Deno.test(`an event that never arrived counts when the program retries it after later ones (batches: ${batches})`, async () => {
    await using it = await fund(batches);
    await it.sim.settle(it.pay());
    it.network.loses = "requests";
    const { id } = await it.sim.settle<any>(it.pay().catch(Object));
    it.network.loses = "nothing";
    assert.equal(await it.sim.settle(it.pay()), 2);
    for (const _ of "12") assert.equal(await it.sim.settle(it.pay({ id })), 3);
  });
}

const place = (lane: string, n: number, type = "pay") =>
  placeOf([lane, null, n, 0, 0, 0, 0], type)!;

Deno.test("a lane that confirms no answer keeps a limited amount, and none for another type", () => {
  const books = newBookkeeping("1");
  const answer = { type: "reply", value: "1".repeat(1_000) } as const;
  for (let n = 1; n <= 2_000; n++) rememberInLane(books, place("a", n), answer);
  assert(JSON.stringify(books).length < 200_000);
  const known = (n: number, type?: string) =>
    repeated(books, place("a", n, type).from, n, undefined);
  assert.deepEqual(known(1_990), answer);
  assert.match(JSON.stringify(known(1_500)), /no longer kept/);
  assert.equal(known(1_990, "other"), undefined);
});
