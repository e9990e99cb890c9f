import assert from "node:assert/strict";
import type { NodeEvent } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { assign, createMachine, emit } from "xstate";
import { Fleet, type FleetNode } from "./fleet.ts";
import { RewindingStore } from "./rewinding_store.ts";

const diary = createMachine({
  types: { events: {} as { type: "write"; text: string } },
  context: { texts: [] as string[] },
  on: {
    write: {
      actions: [
        assign({
          texts: ({ context, event }) => [...context.texts, event.text],
        }),
        emit(({ event }) => ({ type: "written", text: event.text })),
      ],
    },
  },
});

/** Nodes on a store that gives them no hint when it goes back. */
async function setUp(count: number) {
  const past = new RewindingStore(), fleet = new Fleet(false, past.unaware());
  const nodes = await fleet.several(count);
  for (const { node } of nodes) node.host("diary", diary);
  await fleet.pass(1_000);
  const write = async ({ node }: FleetNode, text: string) =>
    (await fleet.sim.settle(
      node.actor("diary", "1").ask({ type: "write", text }),
    )).context.texts;
  /** Loses all that `work` has written. */
  const lose = async (work: () => Promise<unknown>) => {
    const { writes } = past;
    await work();
    past.goBack(past.writes - writes);
  };
  const counts = (type: NodeEvent["type"]) =>
    nodes.map(({ reported }) => reported(type).length);
  return { past, fleet, nodes, write, lose, counts };
}

Deno.test("a lost state doesn't overwrite another one with its number, and each node reports the rewind once", async () => {
  const { fleet, nodes: [a, b], write, lose, counts } = await setUp(3);
  await write(a, "kept");
  await lose(() => write(a, "lost"));
  await write(b, "new");
  assert.deepEqual(await write(a, "later"), ["kept", "new", "later"]);
  await fleet.pass(20_000);
  assert.deepEqual(counts("store_rewound"), [1, 1, 1]);
  assert.deepEqual(counts("lease_lost"), [0, 0, 0]);
  const late = await fleet.start();
  await fleet.pass(2_000);
  assert.deepEqual(late.reported("store_rewound"), []);
  await lose(() => fleet.pass(2_000));
  await fleet.pass(20_000);
  assert.deepEqual(counts("store_rewound"), [2, 2, 2]);
});

Deno.test("a read doesn't answer from a lost state that has the number of the stored one", async () => {
  const { fleet, nodes: [a, b], write, lose } = await setUp(2);
  await write(a, "kept");
  await lose(() => write(a, "lost"));
  await write(b, "new");
  const read = await fleet.sim.settle(a.node.actor("diary", "1").snapshot());
  assert.deepEqual(read.context.texts, ["kept", "new"]);
});

Deno.test("work whose result is lost runs again, although its actor has left the memory", async () => {
  const { fleet, nodes: [a], lose, counts } = await setUp(1);
  await a.jobs(3, 5_000);
  await lose(() => fleet.pass(60_000));
  assert.equal(await fleet.finished(), 0);
  await fleet.pass(7_000);
  assert.deepEqual([await fleet.finished(), fleet.runs.length], [3, 6]);
  assert.deepEqual(counts("store_rewound"), [1]);
  assert.equal((await fleet.store.renewLease!("", "")).length, 1);
});

/** A node whose store knows the lives of its database, and whose jobs work for a minute. */
async function setUpConnected() {
  const past = new RewindingStore();
  const fleet = new Fleet(false, past.connection());
  const [a] = await fleet.several(1);
  a.node.host("diary", diary);
  await a.jobs(2, 60_000);
  const texts = async () =>
    (await fleet.sim.settle(a.node.actor("diary", "1").snapshot())).context
      .texts;
  return { past, fleet, a, texts };
}

Deno.test("an inbox event that was read before a promotion lost it is not processed, and work goes on", async () => {
  const { past, fleet, a, texts } = await setUpConnected();
  await fleet.sim.settle(
    a.node.actor("diary", "1").ask({ type: "write", text: "kept" }),
  );
  let isRead = false;
  a.link.fails = (method, [batch]) => {
    isRead ||= method === "append" && (batch as unknown[]).length > 0;
    return method === "append" || method === "renewLease";
  };
  const body = JSON.stringify({ type: "write", text: "lost" });
  await past.unaware().addLetter!({ to: "diary/1", body });
  await fleet.until(() => isRead);
  past.goBack(1);
  a.link.fails = () => false;
  await fleet.pass(70_000);
  assert.deepEqual(await texts(), ["kept"]);
  assert.deepEqual([await fleet.finished(), fleet.runs.length], [2, 2]);
  assert.deepEqual(a.reported("store_rewound"), []);
});

Deno.test("a node reports the loss of a write that it keeps nothing of", async () => {
  const { past, fleet, a } = await setUpConnected();
  await fleet.store.addLetter!({ to: "elsewhere/1", body: "{}" });
  past.goBack(1);
  await fleet.pass(2_000);
  assert.equal(a.reported("store_rewound").length, 1);
});

Deno.test("a node reports a rewind once, although a row shows it before a write does", async () => {
  const { past, fleet, a, texts } = await setUpConnected();
  for (const text of ["kept", "lost"]) {
    await fleet.sim.settle(
      a.node.actor("diary", "1").ask({ type: "write", text }),
    );
  }
  past.goBack(1);
  assert.deepEqual(await texts(), ["kept"]);
  await fleet.pass(2_000);
  assert.equal(a.reported("store_rewound").length, 1);
});

for (const written of [[], ["new"], ["new", "newer"]]) {
  Deno.test(`subscribers, listeners and pages go on from what is stored after ${written.length} new events`, async () => {
    const { fleet, nodes: [a, b], write, lose } = await setUp(2);
    const handle = a.node.actor("diary", "1"), heard: string[] = [];
    const resting = a.node.actor("diary", "1");
    let shown: unknown;
    handle.subscribe(({ context }) => shown = context.texts);
    const paused = resting.subscribe(() => {});
    handle.on("written", ({ text }) => heard.push(text), {
      onMissed: () => heard.push("missed"),
    });
    const page = pageOf(fleet, { now: a }), pageHeard: string[] = [];
    page.subscribe(() => {});
    page.on("written", ({ text }) => pageHeard.push(`${text}`), {
      onMissed: () => pageHeard.push("missed"),
    });
    await fleet.pass(1_000);
    await write(b, "kept");
    await lose(async () => {
      await write(b, "lost");
      await fleet.pass(1_000);
      paused.unsubscribe();
    });
    // No node has noticed yet.
    const { store } = fleet, other = new Fleet(false, store);
    const c = await other.start({ hosts: false, drain_ms: 0 });
    c.node.host("diary", diary);
    for (const text of written) {
      await other.sim.settle(
        c.node.actor("diary", "1").ask({ type: "write", text }),
      );
    }
    await other.sim.settle(c.node.stop());
    await fleet.pass(2_000);
    resting.subscribe(() => {});
    await fleet.pass(100);
    const texts = ["kept", ...written];
    assert.deepEqual(shown, texts);
    for (const each of [handle, resting, page]) {
      assert.deepEqual(each.getSnapshot()!.context.texts, texts);
    }
    await write(b, "later");
    await fleet.pass(1_000);
    for (const events of [heard, pageHeard]) {
      assert.match(`${events}`, /^kept,lost,(newer,)?(missed,)+later$/);
    }
  });
}

Deno.test("a page shows what is stored after a restore that no running node has seen", async () => {
  const { past, fleet, nodes: [a], write } = await setUp(1);
  const server = { now: a };
  const [page, caller] = [pageOf(fleet, server), pageOf(fleet, server)];
  page.subscribe(() => {});
  await write(a, "kept");
  const { writes } = past;
  await fleet.sim.settle(caller.ask({ type: "write", text: "lost" }));
  await fleet.pass(1_000);
  await fleet.sim.settle(a.node.stop());
  past.goBack(past.writes - writes);
  server.now = await fleet.start();
  server.now.node.host("diary", diary);
  await fleet.pass(10_000);
  assert.deepEqual(page.getSnapshot()!.context, { texts: ["kept"] });
  const answer = await fleet.sim.settle(
    caller.ask({ type: "write", text: "new" }),
  );
  assert.deepEqual((answer as { context: unknown }).context, {
    texts: ["kept", "new"],
  });
});

function pageOf(fleet: Fleet, server: { now: FleetNode }) {
  const { clock } = fleet.sim.host("10.0.0.99");
  const handlers = new Map<FleetNode, ReturnType<typeof serve>>();
  const fetch = (url: string | URL | Request, init?: RequestInit) => {
    const handler = handlers.get(server.now) ??
      serve(
        server.now.node,
        {
          diary: {
            events: ["write"],
            authorize: () => true,
            view: {
              snapshot: ({ context }) => ({ context }),
              emitted: { written: ({ text }) => ({ text }) },
            },
          },
        },
        { clock },
      );
    handlers.set(server.now, handler);
    return handler(new Request(url, init));
  };
  return connect("http://localhost/api", { fetch, clock }).actor("diary", "1");
}
