import assert from "node:assert/strict";
import { type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { reauthorize, serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { createMachine, fromPromise } from "xstate";
import type { Observation } from "../../src/processes/typed/observation.ts";
import { Gone, readFinished } from "../../src/serve/finished_actor.ts";

/** How the job is hosted, and the role whose view the screen has in the end. */
const kinds = {
  "has left the memory": [{ store: false, idleMs: 1_000 }, "staff"],
  "was deleted": [{}, "staff"],
  "is durable": [{}, "guest"],
  "has a name": [undefined, "staff"],
  "is still in memory": [{ store: false, idleMs: 600_000 }, "guest"],
  "was saved": [{ store: { everyMs: 100 }, idleMs: 1_000 }, "guest"],
  "was saved and deleted": [{ store: { everyMs: 100 } }, "staff"],
  "was saved elsewhere": [{ store: { everyMs: 100 }, idleMs: 1_000 }, "guest"],
} as const;

for (const [kind, [options, expected]] of Object.entries(kinds)) {
  Deno.test(`after reauthorize, a finished job that ${kind} stays finished, with the view for ${expected}`, async () => {
    const sim = simulation({ seed: 1 }), host = sim.host("10.0.0.1");
    const { clock, random } = host, durable = { store: new MemoryStore() };
    const settings = {
      distribution: { cookie: "test" },
      warnings: false,
    } as const;
    const node: Node = await sim.settle(
      startNode({ ...settings, durable }, host),
    );
    const gateway: Node = kind.endsWith("elsewhere")
      ? await sim.settle(startNode(settings, sim.host("10.0.0.2")))
      : node;
    const errors: unknown[] = [];
    let runs = 0, role = "staff";
    const src = fromPromise(() => {
      runs++;
      return new Promise<void>((done) => clock.setTimeout(done, 500));
    });
    const job = createMachine({
      initial: "running",
      states: {
        running: { invoke: { src, onDone: "done" } },
        done: { type: "final" },
      },
    });
    if (options) node.host("job", job, options);
    else node.spawn("job", job);
    if (options && !("store" in options)) {
      await sim.settle(node.actor("job", "1").create());
    }
    node.host("inbox", createMachine({}), { store: false });
    const spec = {
      events: [],
      authorize: ({ snapshot }: { snapshot(): Promise<unknown> }) =>
        role !== "banned" && snapshot().then(() => true, () => false),
      view: { snapshot: () => ({ role }) },
    };
    const api = serve(gateway, {
      job: options ? spec : { ...spec, spawned: true },
      inbox: { ...spec, authorize: () => true },
    }, {
      identify: () => "ann",
      clock,
      onError: (error) => void errors.push(error),
    });
    const client = connect("http://localhost/api", {
      clock,
      random,
      fetch: (url, init) => api(new Request(url, init)),
    });
    client.actor("inbox", "ann").subscribe(() => {});
    const row = options ? client.actor("job", "1") : client.actor("job");
    row.subscribe(() => {});
    await sim.advanceAsync(60_000);
    if (kind.endsWith("deleted")) {
      await sim.settle(node.actor("job", "1").delete());
    }
    role = "guest";
    await sim.settle(reauthorize(node, "ann"));
    await sim.advanceAsync(10_000);
    const shown = Object(row.getSnapshot());
    assert.deepEqual([runs, shown.status, shown.role], [1, "done", expected]);
    role = "banned";
    await sim.settle(reauthorize(node, "ann"));
    await sim.advanceAsync(10_000);
    assert.deepEqual([runs, row.getSnapshot(), errors], [1, undefined, []]);
    client.close();
    await sim.settle(Promise.all([gateway.stop(), node.stop()]));
  });
}

Deno.test("a client that hasn't seen a key can't find out whether it is in memory", async () => {
  const seen = { epoch: "secret" } as Observation;
  const read = () => Promise.resolve(seen);
  for (const isLoaded of [true, false]) {
    const key = { name: "job/1", isLoaded: () => Promise.resolve(isLoaded) };
    await assert.rejects(readFinished(key, "guess", read), Gone);
    assert.equal(await readFinished(key, "saved~guess", read), seen);
  }
});

Deno.test("the epoch of a saved key doesn't reveal that a durable actor was deleted", async () => {
  const sim = simulation({ seed: 1 }), durable = { store: new MemoryStore() };
  const node: Node = await sim.settle(
    startNode(
      { topologies: {}, warnings: false, durable },
      sim.host("10.0.0.1"),
    ),
  );
  node.host("job", createMachine({}));
  const job = node.actor("job", "1"), seen = { epoch: "" } as Observation;
  await sim.settle(job.create());
  await sim.settle(job.delete());
  const read = readFinished(job, "saved~guess", () => Promise.resolve(seen));
  assert.equal(await sim.settle(read), seen);
  await sim.settle(node.stop());
});

Deno.test("a deleted saved key is gone even for a node that knows no host of its type", async () => {
  const sim = simulation({ seed: 1 }), durable = { store: new MemoryStore() };
  const start = (ip: string): Promise<Node> =>
    sim.settle(
      startNode({ topologies: {}, warnings: false, durable }, sim.host(ip)),
    );
  const node = await start("10.0.0.1");
  node.host(
    "job",
    createMachine({ initial: "a", states: { a: { on: { go: "b" } }, b: {} } }),
    { store: { everyMs: 100 } },
  );
  await sim.settle(node.actor("job", "1").ask({ type: "go" }));
  await sim.advanceAsync(1_000);
  await sim.settle(node.actor("job", "1").delete());
  await sim.settle(node.stop());
  const gateway = await start("10.0.0.2");
  const read = readFinished(
    gateway.actor("job", "1"),
    "saved~1",
    () => assert.fail("It was read"),
  );
  await sim.settle(assert.rejects(read, Gone));
  await sim.settle(gateway.stop());
});
