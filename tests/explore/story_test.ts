import assert from "node:assert/strict";
import { assign, fromPromise } from "xstate";
import { postpone, startNode } from "../../mod.ts";
import { Run, type Test } from "../../src/explore/run.ts";
import type { ExploreHost } from "../../src/sim/mod.ts";
import { Secret } from "../../src/wire/secret.ts";
import { failureOf, machine, outputOf, played, shop, testOf } from "./shop.ts";

type AnyNode = Parameters<Parameters<typeof testOf>[0]>[0];

const increase = assign(({ context }) => ({ count: context.count + 1 }));

Deno.test("a story names the nodes, and ends at the step that breaks always", async () => {
  const test = shop({
    names: ["shop"],
    end: ({ always }, charges) =>
      always(() => void assert(charges.size <= 1, "Charged twice")),
  });
  const message = await failureOf(test, { faults: ["drop"] });
  assert.deepEqual(
    message.replace(/^ +[\d.]+ +/gm, "").split("\n").slice(0, -2),
    [
      "Failed after one fault: Charged twice",
      "",
      "shop   request 1",
      "shop   order/42 start: started in open",
      "shop   order/42 pay: open → paying",
      "shop   write order/42: done",
      'shop   request 1: answered {"value":"paying","context":{}}',
      "shop   call bank: done",
      "FAULT  drop on shop, after call bank #1",
      "shop   call bank: no answer",
      'shop   order/42 paying failed: paying → waiting {"error":"No answer from bank"}',
      "shop   write order/42: done",
      "shop   order/42 after 2 s: waiting → paying",
      "shop   write order/42: done",
      "shop   call bank: done",
    ],
  );
});

Deno.test("among fifty orders, a short story keeps the one that went wrong", async () => {
  const keys = Array.from({ length: 50 }, (_, at) => `${at}`);
  const message = await failureOf(shop({ keys }), {
    replay: "seed 1; drop this 1ms after call bank #20",
  });
  assert(message.split("\n").length <= 62, message);
  assert.match(
    message,
    /FAULT[^]*no answer[^]*(order\/\d+) paying failed[^]*\1 after 2 s[^]*call bank: done[^]*\1 paying done[^]*lines are left out/,
  );
});

Deno.test("the ticks of many actors take one line after each fault, and each call has its own", async () => {
  const states = {
    on: { after: { 500: { target: "on", reenter: true, actions: increase } } },
  };
  const test = testOf((node, { call }) => {
    node.host(
      "room",
      machine({ context: { count: 0 }, initial: "on", states }),
      { store: false },
    );
    node.pay = () => call("bank", () => {});
  }, async ({ request, sleep, eventually }) => {
    await request((node) =>
      Promise.all([..."abcde"].map((key) => node.actor("room", key).snapshot()))
    );
    await sleep(5_000);
    await request((node) => Promise.all(Array.from({ length: 8 }, node.pay)));
    await eventually(() => {});
  });
  const story = await played(test, "drop this 1ms after request 2 #1");
  assert.equal(
    story.match(/after 500 ms.*\(first of \d+ similar lines\)/g)?.length,
    2,
    story,
  );
  assert.equal(story.match(/call bank: done$/gm)?.length, 16);
  assert(story.split("\n").length < 35, story);
});

Deno.test("a story shows changes, but no secret, no bytes and no control character", async () => {
  const data = {
    key: new Secret("hunter2"),
    bytes: new Uint8Array([111, 222]),
    text: "a\n\x1b[2J",
  };
  const test = testOf((node, { call }) => {
    const actions = [
      increase,
      assign(() => data),
      () => call("vault", () => data),
    ];
    node.spawn(
      "x",
      machine({ context: { count: 0 }, on: { keep: { actions } } }),
    );
  }, async ({ request, eventually }) => {
    await request((node) =>
      node.actor("x").ask({ type: "keep", bytes: data.bytes })
    );
    await eventually(() => {});
  });
  const story = await played(test);
  assert.match(
    story,
    /x keep: .*count: 0 → 1[^]*call vault: done .*a\\u000a\\u001b/,
  );
  assert(!/hunter2|222/.test(story) && !story.includes("\x1b"), story);
});

Deno.test("a service that is polled takes one line", async () => {
  const test = testOf((node, { call }) => {
    const entry = () => call("sensor", () => {});
    const on = { entry, after: { 1_000: { target: "on", reenter: true } } };
    node.spawn("x", machine({ initial: "on", states: { on } }));
  }, ({ eventually }) => eventually(() => {}));
  assert.deepEqual((await played(test)).match(/-.*call sensor.*/g), [
    "-2.977  a      call sensor: done  (13 times)",
  ]);
});

Deno.test("different events never read as one that was repeated, and wholeStory lists them all", async () => {
  const test = testOf((node) => {
    node.spawn("x", machine({ on: { "*": { actions() {} } } }));
  }, async ({ request }) => {
    await request(async (node) => {
      for (let n = 1; n <= 70; n++) {
        await node.actor("x").ask({ type: "add", n });
      }
      await node.actor("x").ask({ type: "end" });
    });
    assert.fail("Wrong sum");
  });
  const short = await failureOf(test);
  assert.match(short, /\{"n":1\} +\(first of 70 similar lines\)[^]*wholeStory/);
  const whole = await failureOf(test, { wholeStory: true });
  assert.equal(whole.match(/x add: handled \{"n":\d+\}$/gm)?.length, 70);
  assert.doesNotMatch(whole, /wholeStory/);
});

/** Two nodes that try to connect. */
function pair(nameOf: (id: string) => object): Test {
  return async (start) => {
    const boot = (id: string) => ({ world }: ExploreHost) =>
      startNode({ ...nameOf(id), distribution: { cookie: "biscuit" } }, world);
    const cluster = await start({ a: boot("a"), b: boot("b") });
    await cluster.request(() => {});
    await cluster.eventually(() => {});
  };
}

Deno.test("the summary warns of nodes that have a loopback name", async () => {
  const summaryOf = (nameOf: (id: string) => object) =>
    outputOf(pair(nameOf), { runs: 1 });
  assert.match(
    await summaryOf((id) => id === "b" ? { name: "b@127.0.0.1" } : {}),
    /Other nodes can't connect to b@127\.0\.0\.1\./,
  );
  assert.doesNotMatch(await summaryOf(() => ({})), /can't connect/);
});

Deno.test("a write says that it lacks the changes that came after it began", async () => {
  const test = testOf((node) => {
    const on = { add: { actions: increase }, look: { actions() {} } };
    node.host("x", machine({ context: { count: 0 }, on }), {
      store: { everyMs: 100 },
    });
  }, async ({ request, sleep, eventually }) => {
    for (const type of ["add", "add", "look", "add"]) {
      await request((node) => node.actor("x", "1").ask({ type }));
      await sleep(200);
    }
    await eventually(() => {});
  });
  assert.doesNotMatch(await played(test), /without/);
  const story = await played(test, "delay this 2000ms before write x/1 #2");
  assert.deepEqual(story.match(/write.*without.*/g), [
    "write x/1: done, without the changes since it began (2 of x/1)",
  ], story);
});

Deno.test("a start and cancelled work have a line, but are no steps", async () => {
  const invoke = {
    id: "charge",
    src: fromPromise(() => new Promise(() => {})),
  };
  const states = { paying: { invoke, on: { expire: "expired" } }, expired: {} };
  const test = testOf(() => {}, async ({ request, eventually }) => {
    await request((node) =>
      node.spawn("x", machine({ initial: "paying", states })).ask({
        type: "expire",
      })
    );
    await eventually(() => {});
  });
  assert.match(
    await played(test),
    /x start[^]*x\/charge expire: stopped \(cancelled/,
  );
  const { steps } = await new Run({ seed: 1, faults: [] }, 60_000).play(test);
  assert.deepEqual(steps.map(({ label }) => label), [
    "after x expire",
    "after request 1",
  ]);
});

Deno.test("a request's answer is shown briefly, and without secrets", async () => {
  const answers = [
    undefined,
    false,
    { type: "token", key: new Secret("hunter2") },
    new Response(null, { status: 409 }),
    new Proxy({}, { ownKeys: () => assert.fail() }),
    Array(50).fill("x".repeat(50)),
  ];
  const story = await played(testOf(() => {}, async ({ request, always }) => {
    always(() => {});
    for (const answer of answers) await request(() => answer);
  }));
  const texts = story.match(/(?<=answered).*/g)!;
  assert.match(
    texts.join("|"),
    /^\| false\| \{"type":"token",.*\}\| HTTP 409\| unreadable\| \["x.{90,100}…$/,
  );
  assert.doesNotMatch(story, /hunter2/);
});

Deno.test("a call's answer has a line if other lines come between", async () => {
  const test = testOf((node, { call }) => {
    node.read = (price: number) => call("db", () => price);
  }, async ({ request, sleep, always }) => {
    always(() => {});
    await Promise.all([
      request((node) => node.read(1)),
      sleep(500).then(() => request((node) => node.read(2))),
    ]);
  });
  assert.doesNotMatch(await played(test), /arrives/);
  const story = await played(test, "delay this 1000ms after call db #1");
  assert.deepEqual(story.match(/call db: .*/g), [
    'call db: done {"result":1}',
    'call db: done {"result":2}',
    'call db: answer arrives (done {"result":1})',
  ]);
});

Deno.test("the reads of a request show each version once, and those of a check don't", async () => {
  const test = testOf((node) => {
    const on = { add: { actions: increase } };
    node.host("x", machine({ context: { count: 0 }, on }));
  }, async ({ request, eventually }) => {
    const read = (node: AnyNode) => node.actor("x", "1").snapshot();
    const add = (node: AnyNode) => node.actor("x", "1").ask({ type: "add" });
    for (const handle of [read, add, read]) await request(handle, { on: "a" });
    await request(add, { on: "b" });
    await request(read, { on: "a" });
    await eventually(async ({ a }) => void await read(a));
  }, ["a", "b"]);
  assert.deepEqual((await played(test)).match(/(?<=a +read x\/1: ).*/g), [
    "not stored yet",
    "as of write 1",
    "as of write 2",
  ]);
});

Deno.test("what a node does after its restart isn't folded into what came before", async () => {
  let starts = 0;
  const states = { on: { after: { 500: { target: "on", reenter: true } } } };
  const test = testOf((node) => {
    if (starts++ !== 1) node.spawn("x", machine({ initial: "on", states }));
  }, async ({ request, eventually }) => {
    await request(() => {});
    await eventually(() => {});
  }, ["a", "b"]);
  const story = await played(test, "kill @b 5000ms after request 1 #1");
  assert.match(
    story,
    /FAULT[^]*a +x after 500 ms.*times[^]*restarts[^]*a +x after 500 ms.*times/,
  );
  assert.match(story, /revokes an expired lease$/m);
});

Deno.test("a story has no advice for operators about the faults that were injected", async () => {
  for (const kind of ["pause", "outage"]) {
    const fault = `${kind} this 20000ms before write order/42 #2`;
    const story = await played(shop({ isFixed: true }), fault);
    assert.match(story, new RegExp(`the ${kind} ends`));
    assert.doesNotMatch(story, /lack of CPU|lease_ms|check the database/);
  }
  assert.doesNotMatch(await played(pair(() => ({}))), /cookie/);
});

Deno.test("the attempts of a client that finds no node share one line", async () => {
  const test = testOf(() => {}, async ({ request, sleep, eventually }) => {
    for (let attempt = 0; attempt < 30; attempt++) {
      await request(() => {}, { retry: false }).catch(() => {});
      await sleep(100);
    }
    await eventually(() => {});
  });
  const story = await played(test, "kill this 5000ms after request 1 #1");
  assert.deepEqual(story.match(/request \d+: no node is up.*/g), [
    "request 2: no node is up  (first of 29 similar lines)",
  ]);
});

/** The story of a run that fails while an account is busy with the first of three deposits. */
function busyStory(on: object): Promise<string> {
  const src = fromPromise(() => new Promise(() => {}));
  const states = {
    idle: { on: { deposit: "saving" } },
    saving: { invoke: { src, onDone: "idle" }, on },
  };
  return failureOf(testOf((node) => {
    node.host("account", machine({ initial: "idle", states }));
  }, async ({ request, sleep }) => {
    for (const n of [1, 2, 3]) {
      await request((node) =>
        node.actor("account", "1").send({ type: "deposit", n })
      );
    }
    await sleep(2_000);
    assert.fail("Too little money");
  }));
}

Deno.test("a story ends with the events that are still postponed", async () => {
  const story = await busyStory({ deposit: postpone });
  assert.match(story, /account\/1 deposit: postponed in saving {"n":2}/);
  assert.match(
    story,
    /account\/1 has 2 "deposit" postponed, for \d\.\d+ s\n\n/,
  );
});

Deno.test("a story names postpone once if a busy state has ignored events", async () => {
  const story = await busyStory({});
  assert.equal(story.match(/on: { deposit: postpone }/g)?.length, 1, story);
});
