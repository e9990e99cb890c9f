/** `using` ends each kind of subscription, and each thing that a program must close. */

// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { defineOverlay, startNode } from "rookery";
import { connect, optimistic, prerendered } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import { inspectSystem } from "rookery/inspector";
import { lifecycle, startTree, supervisor } from "rookery/otp";
import { serve } from "rookery/serve";
import { simulation } from "rookery/sim";
import { assign, createMachine, emit } from "xstate";

const counter = createMachine({
  context: { n: 0 },
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        emit({ type: "added" }),
      ],
    },
  },
});

const news = defineOverlay<{ type: "said" }>("news");

/** A node with each kind of actor, an overlay, and a client. */
async function stage() {
  const sim = simulation({ seed: 1 }), world = sim.host("10.0.0.1");
  const node: any = await sim.settle(startNode({
    name: "a@10.0.0.1",
    topologies: {},
    warnings: false,
    distribution: { cookie: "32_random_characters_not_a_word" },
    overlays: { news: { symmetric_key: "32_random_characters_for_the_key" } },
    durable: { store: new MemoryStore() },
  }, world));
  node.spawn("named", counter);
  node.host("keyed", counter, { store: false });
  node.host("durable", counter);
  const view = {
    snapshot: ({ context }: any) => context,
    emitted: { added: () => ({}) },
  };
  const api = serve(node, {
    keyed: { events: ["add"], authorize: () => true, view },
  } as never, { clock: world.clock });
  const newClient = (): any =>
    connect("http://localhost/api", {
      clock: world.clock,
      fetch: (url, init) => api(new Request(url, init)),
    });
  const client = newClient();
  return {
    sim,
    world,
    node,
    api,
    client,
    newClient,
    page: client.actor("keyed", "1"),
    add: (...address: string[]) => node.actor(...address).send({ type: "add" }),
    async [Symbol.asyncDispose]() {
      client.close();
      await sim.settle(node.stop());
    },
  };
}

type Stage = Awaited<ReturnType<typeof stage>>;

/** How to subscribe, and how to cause a call of the listener. */
type Kind = readonly [
  (stage: Stage, listener: () => void) => Disposable,
  (stage: Stage) => unknown,
];

const addToKey = ({ add }: Stage) => add("keyed", "1");
let spawned = 0;

const kinds: Record<string, Kind> = {
  ...Object.fromEntries(
    [["named"], ["keyed", "1"], ["durable", "1"]].flatMap((address) => {
      const cause = ({ add }: Stage) => add(...address);
      const of = ({ node }: Stage) => node.actor(...address);
      return [
        [`a subscriber of a ${address[0]} actor`, [
          (it, listener) => of(it).subscribe(listener),
          cause,
        ]],
        [`a listener of a ${address[0]} actor`, [
          (it, listener) => of(it).on("added", listener),
          cause,
        ]],
      ] satisfies [string, Kind][];
    }),
  ),
  "a listener of an overlay": [
    ({ node }, listener) => news.via(node).on("said", listener),
    ({ node }) => news.via(node).publish({ type: "said" }),
  ],
  "a loop over an overlay": [
    ({ node }, listener) => {
      const subscription = node.overlays.subscribe("news", ["said"]);
      void Array.fromAsync(subscription, listener);
      return subscription;
    },
    ({ node }) => news.via(node).publish({ type: "said" }),
  ],
  "a subscriber of a node's events": [
    ({ node }, listener) => node.events.subscribe(listener),
    ({ node }) =>
      node.topologies.add(`t${++spawned}`, { port: 45_000 + spawned }),
  ],
  "a watcher of process groups": [
    ({ node }, listener) => node.erlang.groups().watch(listener),
    ({ node }) =>
      node.erlang.groups().join(
        "all",
        node.erlang.spawn(`e${++spawned}`, counter),
      ),
  ],
  "a subscriber of Phoenix.PubSub": [
    ({ node }, listener) => node.pubsub("App").subscribe("a", listener),
    ({ node }) => node.pubsub("App").broadcast("a", 1),
  ],
  "a subscriber of a lifecycle": [
    ({ node }, listener) => lifecycle(node.root).subscribe(listener),
    ({ node }) => node.spawn(`a${++spawned}`, counter),
  ],
  "a watcher of a simulated network": [
    ({ sim }, listener) => sim.network.watch(listener),
    () => "the overlay sends digests",
  ],
  "a client's subscriber": [
    ({ page }, listener) => page.subscribe(listener),
    addToKey,
  ],
  "a client's listener": [
    ({ page }, listener) => page.on("added", listener),
    addToKey,
  ],
  "an optimistic subscriber": [
    ({ page }, listener) => optimistic(page, () => ({})).subscribe(listener),
    addToKey,
  ],
  "a prerendered subscriber": [
    ({ page }, listener) => prerendered(page, undefined).subscribe(listener),
    addToKey,
  ],
  "a subscriber of a client's connection": [
    ({ client }, listener) => client.connection.subscribe(listener),
    ({ page }) => page.waitFor(() => true),
  ],
  "a client": [
    ({ newClient }, listener) => {
      const client = newClient();
      client.actor("keyed", "1").on("added", listener, { onError() {} });
      return client;
    },
    addToKey,
  ],
};

for (const [name, [subscribe, cause]] of Object.entries(kinds)) {
  Deno.test(`using ends ${name}`, async () => {
    await using made = await stage();
    let calls = 0;
    async function isCalled(): Promise<boolean> {
      await made.sim.advanceAsync(1_000);
      const before = calls;
      cause(made);
      await made.sim.advanceAsync(5_000);
      return calls > before;
    }
    {
      using _ = subscribe(made, () => void calls++);
      assert(await isCalled());
    }
    assert(!await isCalled());
  });
}

Deno.test("using closes the handlers of serve and of the inspector, and stops a tree", async () => {
  await using made = await stage();
  const { sim, world: { clock }, page } = made;
  const tree = startTree(supervisor({ id: "top", strategy: "one_for_one" }));
  const inspector = inspectSystem(tree.root, { token: false, clock });
  const stream = await inspector(
    new Request("http://localhost/inspector/stream"),
  );
  {
    using _api = made.api, _tree = tree, _inspector = inspector;
  }
  assert.match(await sim.settle(stream.text()), /has been closed/);
  await tree.closed;
  page.subscribe({ error() {} });
  await sim.advanceAsync(5_000);
  assert.equal(made.client.connection.getSnapshot().status, "reconnecting");
});

Deno.test("without Symbol.dispose, a client has the method that compiled code looks for", () => {
  const real = Symbol, compiled = Symbol.for("Symbol.dispose");
  globalThis.Symbol = Object.create(real, { dispose: { value: undefined } });
  try {
    const client: any = connect("http://localhost/api");
    const subscription = client.connection.subscribe(() => {});
    assert.equal(subscription[compiled], subscription.unsubscribe);
    assert.equal(client[compiled], client.close);
    client.close();
  } finally {
    globalThis.Symbol = real;
  }
});
