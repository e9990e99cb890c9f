// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, fromPromise } from "xstate";
import { startNode } from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import type { Test } from "../../src/explore/run.ts";
import {
  type Cluster,
  failureOf,
  machine,
  outputOf,
  played,
  shop,
  testOf,
} from "./shop.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const passes = () => {};
const boom = () => assert.fail("BOOM");
const crash = () => {
  throw new Error("BOOM");
};
const go = { type: "go" };

const wrongOptions: [object, RegExp][] = [
  [{ fault: ["kill"] }, /option fault\. The options are runs, faults/],
  [{ faults: ["kill", "dorp"] }, /option faults\..*"drop".*"dorp"/],
  [{ faults: [] }, /option faults/],
  [{ faults: ["kill", "partition"] }, /No partition .* two nodes/],
  [{ runs: 0 }, /option runs/],
  [{ runs: NaN }, /option runs/],
  [{ runs: 1.5 }, /option runs/],
  [{ faultMs: 0 }, /option faultMs/],
  [{ faultMs: NaN }, /option faultMs/],
  [{ limitMs: Infinity }, /option limitMs/],
  [{ seed: "1" }, /option seed/],
  [{ replay: "" }, /Cannot replay/],
  [{ replay: "seed NaN" }, /Cannot replay/],
  [{ replay: "seed 1; kil this 1ms after call bank #1" }, /Cannot replay/],
];

Deno.test("a wrong option is refused by its name", async () => {
  for (const [options, message] of wrongOptions) {
    assert.match(await failureOf(shop(), options), message);
  }
});

const wrongEnds: Record<string, [(cluster: any) => unknown, RegExp]> = {
  "has no check": [passes, /has no check/],
  "hangs": [() => new Promise(passes), /still waits[^]*limitMs/],
  "returns false from eventually": [
    (it) => it.eventually(() => Promise.resolve(false)).catch(passes),
    /eventually returned false/,
  ],
  "returns false from always": [
    (it) => it.always(() => false),
    /always returned false/,
  ],
  "has an async always": [
    (it) => it.always(() => Promise.reject(new Error())),
    /returned a promise/,
  ],
  "doesn't await its check": [(it) => void it.eventually(boom), /Add await/],
  "doesn't await its second check": [async (it) => {
    await it.eventually(passes);
    it.eventually(boom);
  }, /Add await/],
  "lacks an await inside its check": [
    (it) =>
      it.eventually(({ a }: any) =>
        void a.actor("order", "42").snapshot().then(boom)
      ),
    /Unhandled rejection: BOOM/,
  ],
  "adds a failing always last": [async (it) => {
    await it.eventually(passes);
    it.always(boom);
  }, /BOOM/],
  "asks an unknown node": [
    (it) => it.request(passes, { on: "z" }).catch(passes),
    /option on.*"z"/,
  ],
  "misspells an option of request": [
    (it) => it.request(passes, { retries: 0 }),
    /option retries/,
  ],
  "sleeps for NaN ms": [(it) => it.sleep(NaN), /but got NaN/],
};

for (const [name, [end, message]] of Object.entries(wrongEnds)) {
  Deno.test(`a test that ${name} fails`, async () => {
    assert.match(await failureOf(shop({ end })), message);
  });
}

const alone = { topologies: {} };
const plain = ({ world }: any) => startNode(alone, world);
const stored = (store: any) => ({ world }: any) =>
  startNode({ ...alone, durable: { store } }, world);
const wrongNodes: Record<string, [any, RegExp]> = {
  "no node": [{}, /a function for each node/],
  "a node without the world": [{ a: () => startNode(alone) }, /host's world/],
  "a node that isn't returned": [
    { a: (host: any) => plain(host).then(passes) },
    /return the node/,
  ],
  "a node that never starts": [
    { a: () => new Promise(passes) },
    /a didn't start/,
  ],
  "another store": [{ a: stored(new MemoryStore()) }, /a has another store/],
  "a real database": [
    { a: stored("missing/orders.db") },
    /a has another store/,
  ],
  "a call without a function": [
    { a: ({ call }: any) => call("bank", 1) },
    /call takes/,
  ],
  "no step": [{ a: plain }, /no step/],
};

for (const [name, [nodes, message]] of Object.entries(wrongNodes)) {
  Deno.test(`a cluster with ${name} is refused`, async () => {
    const test: Test = async (start) => (await start(nodes)).eventually(passes);
    assert.match(await failureOf(test), message);
  });
}

Deno.test("a second cluster is refused", async () => {
  const test: Test = async (start) => {
    await start({ a: plain });
    await start({ b: plain });
  };
  assert.match(await failureOf(test), /only once/);
});

Deno.test("a test whose steps differ between runs is refused", async () => {
  const test: Test = (start) => shop({ keys: [crypto.randomUUID()] })(start);
  assert.match(await failureOf(test), /doesn't repeat.*random keys/);
});

Deno.test("an assertion in a fake fails the search although onError handles it", async () => {
  const likeBun = () => {
    throw new Error("\x1b[2mexpect(\x1b[0mreceived).toBe(BOOM)");
  };
  for (const fail of [boom, likeBun]) {
    const test = shop({
      inFake: (charges) => charges.size === 2 && fail(),
      call: ({ call }) => (...given) => call(...given).catch(crash),
      end: (cluster) => cluster.eventually(passes),
    });
    assert.match(
      await failureOf(test, { faults: ["drop"] }),
      /^Failed after one fault: .*BOOM/,
    );
  }
});

const kinds = {
  named: undefined,
  "in-memory": { store: false },
  saved: { store: { everyMs: 1_000 } },
  durable: {},
};

/** A test that uses one actor in its second request, and checks nothing about it. */
function actorTest(
  options: object | undefined,
  config: object,
  use: (actor: any) => unknown,
): Test {
  return testOf((node) => {
    if (options) node.host("x", machine(config), options);
    else node.spawn("x", machine(config));
  }, async ({ request, eventually }: Cluster) => {
    await request(passes);
    await request((node) => use(node.actor("x", options && "1")));
    await eventually(passes);
  });
}

const entering = (state: object) => ({
  initial: "a",
  states: { a: { on: { go: "b" } }, b: state, c: {} },
});
const places = (fail: () => never) => ({
  action: { on: { go: { actions: fail } } },
  "async action": {
    on: { go: { actions: () => Promise.resolve().then(fail) } },
  },
  assign: { on: { go: { actions: assign(fail) } } },
  guard: { on: { go: { guard: fail, actions: passes } } },
  timer: entering({ after: { 10: { actions: assign(fail) } } }),
});
const handledWork = (fail: () => never) =>
  entering({
    invoke: {
      src: fromPromise(() => Promise.resolve().then(fail)),
      onError: "c",
    },
  });
const send = (actor: any) => void actor.send(go);
const harmless = "drop this 1ms after request 1 #1";

for (const [kind, options] of sampleOf(
  "kinds with errors",
  Object.entries(kinds),
  2,
)) {
  Deno.test(`an error in a ${kind} actor fails only the run without faults`, async () => {
    for (const [place, config] of Object.entries(places(crash))) {
      const test = actorTest(options, config, send);
      await assert.rejects(
        played(test),
        ({ cause }: any) => /BOOM/.test(cause.message),
        place,
      );
      await played(test, harmless);
    }
  });

  Deno.test(`an assertion in a ${kind} actor fails any run`, async () => {
    const configs = { ...places(boom), work: handledWork(boom) };
    for (const [place, config] of Object.entries(configs)) {
      const run = played(actorTest(options, config, send), harmless);
      await assert.rejects(
        run,
        ({ cause }: any) => /BOOM/.test(cause.message),
        place,
      );
    }
  });

  Deno.test(`a ${kind} actor may handle an error with onError`, async () => {
    assert.match(
      await played(actorTest(options, handledWork(crash), send)),
      /b → c/,
    );
  });
}

for (const kind of ["saved", "durable"] as const) {
  Deno.test(`a ${kind} actor may refuse a request, and retry its work`, async () => {
    const ask = (actor: any) => assert.rejects(actor.ask(go), /BOOM/);
    await played(actorTest(kinds[kind], places(crash).assign, ask));
    await played(actorTest(kinds[kind], places(crash).guard, ask));
    let attempts = 0;
    const src = fromPromise(() =>
      Promise.resolve().then(() => attempts++ || crash())
    );
    await played(actorTest(kinds[kind], entering({ invoke: { src } }), send));
    assert.equal(attempts, 2);
  });
}

Deno.test("an error on an enqueued event fails the run without faults", async () => {
  const test = actorTest(
    {},
    places(crash).assign,
    (actor) => actor.enqueue(go),
  );
  assert.match(
    await failureOf(test),
    /^Failed without faults: x\/1 threw an error: BOOM/,
  );
});

Deno.test("an error in a listener fails the test", async () => {
  for (const fail of [boom, crash]) {
    const test = actorTest(undefined, entering({}), (actor) => {
      actor.subscribe(({ value }: any) => value === "b" && fail());
      send(actor);
    });
    assert.match(await failureOf(test), /^Failed without faults: .*BOOM/);
  }
});

Deno.test("a crash while a node's function still runs fails the test", async () => {
  const test = testOf((node) => {
    node.spawn("x", machine(places(crash).action)).send(go);
  }, (cluster) => cluster.eventually(passes));
  assert.match(await failureOf(test), /actors\/x threw an error: BOOM/);
});

Deno.test("the summary reveals a fake outside call", async () => {
  const test = shop({ call: () => (_, effect) => Promise.resolve(effect()) });
  assert.match(
    await outputOf(test, { faults: ["drop"], runs: 2 }),
    /No node used call\(\)/,
  );
});

Deno.test("the story reveals the call of an earlier process", async () => {
  const test: Test = (start) => {
    let first: any;
    return shop({ call: ({ call }) => first ??= call })(start);
  };
  assert.match(
    await failureOf(test, { faults: ["kill"] }),
    /restarts[^]*call bank: not sent, because its process is dead/,
  );
});
