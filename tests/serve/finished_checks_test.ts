/**
 * What a client shows of a finished actor if the check of its view gets no verdict.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { reauthorize, serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { createMachine } from "xstate";

/** A page that shows a finished report to Ann. `authorize` takes 300 ms, and throws if she has no role. */
async function openPage() {
  const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
  const { clock, random } = host, durable = { store: new MemoryStore() };
  const node: Node = await sim.settle(
    startNode({ topologies: {}, warnings: false, durable }, host),
  );
  node.host(
    "report",
    createMachine({ initial: "done", states: { done: { type: "final" } } }),
  );
  node.host("inbox", createMachine({}), { store: false });
  await sim.settle(node.actor("report", "1").create());
  const ann: { role?: string } = { role: "staff" };
  const authorize = async () => {
    await new Promise<void>((done) => clock.setTimeout(done, 300));
    if (!ann.role) throw new Error("No such member");
    return true;
  };
  const spec = { events: [], view: { snapshot: () => ({ ...ann }) } };
  const api = serve(
    node,
    {
      report: { ...spec, authorize },
      inbox: { ...spec, authorize: () => true },
    },
    { identify: () => "ann", clock, onError() {} },
  );
  const client = connect("http://localhost/api", {
    clock,
    random,
    fetch: (url, init) => api(new Request(url, init)),
  });
  client.actor("inbox", "ann").subscribe(() => {});
  const report = client.actor("report", "1");
  const row = report.subscribe(() => {});
  await sim.advanceAsync(2_000);
  return {
    ann,
    client,
    report,
    row,
    reauthorize: () => sim.settle(reauthorize(node, "ann")),
    async roleAfter(ms: number): Promise<unknown> {
      await sim.advanceAsync(ms);
      return Object(report.getSnapshot()).role;
    },
    async [Symbol.asyncDispose]() {
      client.close();
      await sim.settle(node.stop());
    },
  };
}

Deno.test("after reauthorize, a finished actor keeps its view until authorize stops throwing", async () => {
  await using page = await openPage();
  delete page.ann.role;
  await page.reauthorize();
  assert.equal(await page.roleAfter(2_000), "staff");
  page.ann.role = "guest";
  assert.equal(await page.roleAfter(10_000), "guest");
});

Deno.test("a finished actor keeps its view if its component leaves after the check", async () => {
  await using page = await openPage();
  await page.reauthorize();
  assert.equal(await page.roleAfter(2_000), "staff");
  page.row.unsubscribe();
  assert.equal(await page.roleAfter(0), "staff");
});

Deno.test("a component that takes over during the check keeps the view, and leaves the new one in the cache", async () => {
  await using page = await openPage();
  page.ann.role = "guest";
  await page.reauthorize();
  assert.equal(await page.roleAfter(100), "staff");
  const next = page.report.subscribe(() => {});
  page.row.unsubscribe();
  assert.equal(await page.roleAfter(0), "staff");
  assert.equal(await page.roleAfter(2_000), "guest");
  next.unsubscribe();
  assert.equal(await page.roleAfter(0), "guest");
});

Deno.test("a finished actor loses its view if its component leaves during the check after reauthorize", async () => {
  await using page = await openPage();
  page.ann.role = "guest";
  await page.reauthorize();
  assert.equal(await page.roleAfter(100), "staff");
  page.row.unsubscribe();
  assert.equal(await page.roleAfter(2_000), undefined);
});

Deno.test("a finished view that was fetched after reconnect stays in the cache", async () => {
  await using page = await openPage();
  await page.reauthorize();
  assert.equal(await page.roleAfter(2_000), "staff");
  page.ann.role = "guest";
  page.client.reconnect();
  assert.equal(await page.roleAfter(2_000), "guest");
  page.row.unsubscribe();
  assert.equal(await page.roleAfter(0), "guest");
});
