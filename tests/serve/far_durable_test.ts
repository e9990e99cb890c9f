// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { TryAgain } from "../../src/durable/format/message.ts";
import { DurableHost } from "../../src/durable/host/host.ts";
import { outcomesForPages } from "../../src/durable/host/page_outcomes.ts";
import { Shows } from "../../src/protocol/messaging/outcome.ts";
import { account } from "../support/account.ts";
import { accounts, deposit } from "./world.ts";

/** A page whose server doesn't host the account. `trips` lists, for each request to the host, whether its answer has the state. */
async function farAccount(options: object) {
  const sim = simulation({ seed: 1 }), { clock } = sim.host("10.0.0.9");
  const store = new MemoryStore();
  const start = (address: string) =>
    sim.settle(startNode<any>({
      name: `web@${address}`,
      topologies: {},
      warnings: false,
      durable: { store },
      distribution: { cookie: "biscuit", connect: ["web@10.0.0.1"] },
    }, sim.host(address)));
  const server = await start("10.0.0.1"), host = await start("10.0.0.2");
  host.host("account", account);
  await sim.advanceAsync(4_000);
  const api = accounts(
    server,
    { clock, ...options },
    { authorize: () => true },
  );
  const client = connect<any>("http://localhost/api", {
    clock,
    headers: { user: "ann" },
    fetch: (url, init) => api(new Request(url, init)),
  });
  const page: any = client.actor("account", "1");
  await sim.settle(page.snapshot());
  const { receive } = DurableHost.prototype, trips: boolean[] = [];
  DurableHost.prototype.receive = async function (batch) {
    const outcomes = await receive.call(this, batch);
    trips.push(JSON.stringify(outcomes).includes("owner"));
    return outcomes;
  };
  return {
    sim,
    page,
    trips,
    async [Symbol.asyncDispose]() {
      DurableHost.prototype.receive = receive;
      client.close();
      for (const node of [server, host]) await sim.settle(node.stop());
    },
  };
}

for (const batches of [false, true]) {
  Deno.test(`a page's ask to a durable actor takes one round trip, and its send brings no state (batches: ${batches})`, async () => {
    await using world = await farAccount({ batches });
    const { sim, page, trips } = world;
    const call = async (work: Promise<any>) => [
      await sim.settle(work),
      trips.splice(0),
    ];
    const shown = (cents: number) => ({
      value: "open",
      context: { cents, by: "" },
      status: "active",
    });
    const ask = (event: object) =>
      call(
        page.ask(event).then(({ value, context, status, can }: any) => {
          assert.equal(can.call(page.getSnapshot(), { type: "close" }), false);
          return { value, context, status };
        }),
      );
    assert.deepEqual(await call(page.send(deposit)), [undefined, [false]]);
    assert.deepEqual(await ask(deposit), [shown(10), [true]]);
    // The reply to a statement stays on the server, so the page gets the view.
    assert.deepEqual(await ask({ type: "statement" }), [shown(10), [true]]);
    assert.deepEqual(await call(page.ask({ type: "balance" })), [10, [false]]);
    const refused = page.ask({ type: "fail" }).catch((error: any) =>
      error.code
    );
    assert.deepEqual(await call(refused), ["refused", [false]]);
  });
}

Deno.test("an event counts although its durable actor can't be read right after it", async () => {
  const reply = { type: "reply", value: "1" } as const;
  const batch = {
    to: "account/1",
    from: "server",
    messages: [{ n: 1, event: deposit, isRequest: true, shows: Shows.DETAILS }],
  };
  const withRead = (read: () => Promise<any>) =>
    outcomesForPages(
      batch,
      (each) => each === batch ? Promise.resolve([reply]) : read(),
    );
  for (
    const read of [
      () => Promise.reject(new TryAgain()),
      () => Promise.resolve([{ type: "done" }]),
    ]
  ) assert.deepEqual(await withRead(read), [reply]);
  await assert.rejects(
    withRead(() => Promise.reject(new RangeError())),
    RangeError,
  );
});
