// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign } from "xstate";
import { failureOf, machine, outputOf, played, testOf } from "./shop.ts";

const passes = () => {};
const fail = (message: string) => () => {
  throw new Error(message);
};
const logic = machine({
  context: { count: 0 },
  on: {
    add: { actions: assign(({ context }) => ({ count: context.count + 1 })) },
    refuse: { actions: assign(fail("Sold out")) },
  },
});

function setUp(node: any) {
  node.host("durable", logic);
  node.host("saved", logic, { store: { everyMs: 1_000 } });
  node.host("memory", logic, { store: false });
  node.host("strict", logic, { requireCreate: true });
}

/** Counts the attempts of a request after a fault. Only the first one runs `handle`. */
async function attemptsOf(handle: (node: any) => unknown, options = {}) {
  let attempts = 0;
  await played(
    testOf(setUp, async ({ request, eventually }) => {
      await request(passes);
      await Promise.allSettled([
        request((node) => attempts++ || handle(node), options),
      ]);
      await eventually(passes);
    }),
    "drop this 1ms after request 1 #1",
  );
  return attempts;
}

const ask = (actor: string, type: string) => (node: any) =>
  node.actor(actor, "1").ask({ type });

Deno.test("after a fault, a client retries an error that may hide it", async () => {
  assert.equal(await attemptsOf(fail("HTTP 503")), 2);
  assert.equal(await attemptsOf(ask("unhosted", "add")), 2);
  assert.equal(await attemptsOf(fail("HTTP 503"), { retry: false }), 1);
});

Deno.test("a client retries no assertion and no refusal", async () => {
  assert.equal(await attemptsOf(() => assert.fail()), 1);
  assert.equal(await attemptsOf(ask("strict", "add")), 1);
  for (const kind of ["durable", "saved", "memory"]) {
    assert.equal(await attemptsOf(ask(kind, "refuse")), 1, kind);
    assert.equal(await attemptsOf(ask(kind, "unknown")), 1, kind);
  }
});

Deno.test("a client retries a fault's error that an actor passes on", async () => {
  const test = testOf((node, { call }) => {
    const actions = ({ event }: any) => call("bank", () => 5).then(event.reply);
    node.spawn("x", machine({ on: { go: { actions } } }));
  }, async ({ request, eventually }) => {
    assert.equal(
      await request((node) => node.actor("x").ask({ type: "go" })),
      5,
    );
    await eventually(passes);
  });
  await played(test, "drop this 1ms before call bank #1");
});

Deno.test("without a fault, an error reaches the test at once", async () => {
  const test = testOf(setUp, ({ request }) => request(fail("HTTP 503")));
  assert.match(await failureOf(test), /^Failed without faults: HTTP 503/);
});

Deno.test("a request that never succeeds is named", async () => {
  let attempts = 0;
  const test = testOf(
    () => void (attempts = 0),
    async ({ request, eventually }) => {
      await request(() => attempts++ && fail("HTTP 409")());
      await eventually(passes);
    },
  );
  assert.match(
    await failureOf(test, { faults: ["drop"] }),
    /one fault: request 1 kept failing: HTTP 409/,
  );
});

Deno.test("a client turns to another node, or waits for the one that it names", async () => {
  const test = (options: object) =>
    testOf(setUp, async ({ request, eventually }) => {
      await request(ask("durable", "add"), options);
      await eventually(passes);
    }, ["a", "b"]);
  const kill = "kill this 5000ms before write durable/1 #1";
  assert.match(await played(test({}), kill), / 1\.\d+ +b +request 1: answered/);
  assert.match(
    await played(test({ on: "a" }), kill),
    / [56]\.\d+ +a +request 1: answered/,
  );
});

Deno.test("a paused node answers only after the pause", async () => {
  const test = testOf(
    (node) => void node.spawn("x", logic),
    async ({ request, eventually }) => {
      await request((node) => node.actor("x").ask({ type: "add" }));
      await eventually(passes);
    },
  );
  assert.match(
    await played(test, "pause this 5000ms after x add #1"),
    /5\.000 +a +request 1: answered/,
  );
});

Deno.test("a request may still be under way when the test ends", async () => {
  const test = testOf(setUp, async ({ request, eventually }) => {
    request((node) => {
      node.actor("memory", "1").waitFor(() => false, { timeoutMs: 60_000 });
      return new Promise(passes);
    });
    await eventually(passes);
  });
  assert.doesNotMatch(await played(test), /request 1:/);
});

Deno.test("a node whose start fails during an outage starts later", async () => {
  const test = testOf(setUp, async ({ request, eventually }) => {
    await request(ask("durable", "add"));
    await eventually(async ({ a }) =>
      assert.equal(await a.count("durable"), 1)
    );
  });
  const story = await played(
    test,
    "outage this 20000ms after durable/1 add #1",
    "kill this 1000ms before write durable/1 #1",
  );
  assert.match(
    story,
    /can't start: .*No answer from store[^]*outage ends[^]*answered/,
  );
});

Deno.test("a redeploy calls the program's own stop, which must not fail", async () => {
  const test = testOf(
    ({ root }) => ({ root, stop: fail("Can't close") }),
    async ({ request, eventually }) => {
      await request(passes);
      await eventually(passes);
    },
  );
  assert.match(
    await failureOf(test, { faults: ["redeploy"] }),
    /one fault: Can't close/,
  );
});

Deno.test("each eventually has all of limitMs", async () => {
  let checks = 0;
  await played(testOf(setUp, async ({ eventually }) => {
    for (let count = 1; count <= 3; count++) {
      await eventually(() => assert(++checks >= 50 * count));
    }
  }));
  assert.equal(checks, 150);
});

Deno.test("a client that doesn't retry fails while no node is up", async () => {
  const test = testOf(setUp, async ({ request, eventually }) => {
    await request(passes);
    await assert.rejects(request(passes, { retry: false }), /No node is up/);
    await eventually(passes);
  });
  await played(test, "kill this 5000ms after request 1 #1");
});

Deno.test("the asks of a dead process never time out", async () => {
  let failures = 0;
  const test = testOf(setUp, async ({ request, eventually }) => {
    await request((node) =>
      ask("durable", "add")(node).catch(() => failures++)
    );
    await eventually(() => assert.equal(failures, 0));
  });
  await played(test, "kill this 20000ms before write durable/1 #1");
});

Deno.test("a run ends although the program's stop waits for a call", async () => {
  const test = testOf((node, { call }) => {
    node.stop = () => call("registry", passes);
  }, ({ eventually }) => eventually(passes));
  assert.equal(await played(test), "");
});

/** A test whose request runs one action. */
const acting = (act: (call: any) => unknown) =>
  testOf((node, { call }) => {
    node.spawn("x", machine({ on: { go: { actions: () => act(call) } } }));
  }, async ({ request, eventually }) => {
    await request((node) => void node.actor("x").send({ type: "go" }));
    await eventually(passes);
  });

Deno.test("an unhandled rejection fails the search with a story", async () => {
  const test = acting((call) => void call("mail", passes));
  assert.match(
    await failureOf(test, { faults: ["outage"] }),
    /one fault: Unhandled rejection: No answer from mail[^]*FAULT/,
  );
});

Deno.test("the summary reports a TypeError that only a fault reaches", async () => {
  const test = acting((call) =>
    call("mail", passes).catch((error: any) => error.response.status)
  );
  assert.match(
    await outputOf(test, { faults: ["outage"], runs: 2 }),
    /The program threw ".*status.*" in the run "seed 1; outage/,
  );
});

Deno.test("the summary lists a service that is called only at the start", async () => {
  const test = testOf(
    (_, { call }) => call("vault", passes),
    async ({ request, eventually }) => {
      await request(passes);
      await eventually(passes);
    },
  );
  assert.match(
    await outputOf(test, { faults: ["drop"], runs: 1 }),
    /call vault 0, client 1$/,
  );
});

Deno.test("a node that is killed during a redeploy restarts once", async () => {
  let starts = 0;
  const test = testOf(({ root }, { call }) => {
    starts++;
    return { root, stop: () => call("registry", passes) };
  }, async ({ request, eventually }) => {
    await request(passes);
    await eventually(passes);
  });
  await played(
    test,
    "redeploy this 1ms after request 1 #1",
    "kill this 5000ms after call registry #1",
  );
  assert.equal(starts, 2);
});

Deno.test("an assertion that fails during a restart isn't retried", async () => {
  let starts = 0;
  const test = testOf(
    () => assert.notEqual(++starts, 2, "BOOM"),
    async ({ request, eventually }) => {
      await request(passes);
      await eventually(passes);
    },
  );
  await assert.rejects(
    played(test, "kill this 1ms after request 1 #1"),
    /can't start: BOOM/,
  );
});

Deno.test("a request is repeated if its node is killed while a pause holds back the answer", async () => {
  const test = testOf(setUp, async ({ request, eventually }) => {
    await Promise.all(
      ["1", "2", "3"].map((id) =>
        request((node) =>
          node.actor("durable", id).ask({ type: "add" }, { id })
        )
      ),
    );
    await eventually(passes);
  });
  const story = await played(
    test,
    "pause this 5000ms after request 1 #1",
    "kill @a 20000ms after request 2 #1",
  );
  assert.match(
    story,
    /request 3: No answer from the node[^]*request 3: answered/,
  );
});
