/** What a node reports of an error lacks the password of a URL. What a program catches has it. */
import assert from "node:assert/strict";
import { problemsOf, startNode } from "rookery";
import { fromSteps, MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine, fromPromise } from "xstate";
import { waitingJson } from "../../src/http/bodies/waiting_json.ts";
import { refusedReceipt } from "../../src/durable/format/refused.ts";
import { refusedAnswer } from "../../src/inspector/node/refused_answer.ts";
import { Problems } from "../../src/problems/table.ts";
import {
  reasonForCaller,
  reasonOf,
} from "../../src/protocol/general/reason.ts";
import { StreamReader } from "../inspector/server/site.ts";
import {
  patiently,
  root,
  startInspectedNode,
} from "../support/browser/nodes.ts";
import { eventually } from "../support/eventually.ts";
import { cluster } from "../support/sim_cluster.ts";

const secret = "Cannot reach amqp://app:hunter2@queue.example";

function fail(): never {
  throw new Error(secret);
}

function requestAsRoot(url: string, body?: object): Promise<Response> {
  return fetch(url, {
    headers: {
      authorization: `Basic ${btoa(`${root.username}:${root.password}`)}`,
      "content-type": "application/json",
    },
    ...body && { method: "POST", body: JSON.stringify(body) },
  });
}

Deno.test("a reason hides the password of each URL, and takes nothing else for one", () => {
  for (
    const password of [
      "hunter2",
      "1234",
      "p@ss",
      "a/b+c=",
      "a:b#c?",
      "%40é",
      "x".repeat(900),
    ]
  ) {
    for (
      const text of [
        "Invalid URL: 'postgres://app:***@db.example:54x32/shop'",
        "redis://:***@cache and mongodb+srv://app:***@db/?a=b",
        '{"url":"https://app:***@[::1]/@me","by":"web@10.0.0.1"}',
        "docker://app:***@registry/nginx:1.27@sha256:0a1b",
      ]
    ) assert.equal(reasonOf(text.replaceAll("***", password)), text);
  }
  assert.equal(
    reasonOf("smtp://a@shop.example:hunter2@mail"),
    "smtp://a@shop.example:***@mail",
  );
  for (
    const text of [
      "404 from http://shop.example:8080/users/a@shop.example",
      "Cannot load file:///C:/app/node_modules/@scope/name@1.0.0/mod.js",
      "Cannot load file://C:/app/node_modules/@scope/name/mod.js",
      "Cannot load file://C:\\app\\node_modules\\@scope\\name\\mod.js",
      "Invalid URL: 'http://users:undefined/by-mail/a@shop.example'",
      "Invalid URL: 'http://users:NaN/find/a@shop.example'",
      "http://[::1]:8080/@me refused web@10.0.0.1",
      "ssh://git@code.example:shop/app@main",
      "https://shop.example: no answer for web@10.0.0.1",
      '{"url":"redis://cache:6379","by":"web@10.0.0.1"}',
      "docker://nginx:1.27@sha256:0a1b",
      "Wrong password=3 times",
    ]
  ) assert.equal(reasonOf(text), text);
});

const key = "k3yA9fQ27xLmZ0pW8sTuV4bN";

Deno.test("a reason hides the tokens in URLs, and keeps what names the endpoint", () => {
  const hidden = {
    "request to https://api.example/v1/rates?*** failed": [
      `base=EUR&api_key=${key}`,
      "k=1",
      "$filter=eq('a')&key=x",
    ],
    "error sending request for url (https://api.example/a('b')?***): closed": [
      "key=x",
    ],
    "404 from http://shop.example:8080?***.": [
      "to=a@shop.example&key=order-42",
    ],
    '{"url":"WSS://feed.example/?***","n":1}': ["token=x"],
    "at pay (http://localhost:5173/pay.ts?***:10:5)": ["t=1"],
    "https://app.example/done#***": ["access_token=x"],
    "https://***@git.example/shop.git": [key, "short", "sk_live_1:"],
    "https://***:***@git.example and nats://***@bus": [key],
    "https://hooks.example/services/T01/***/send, and on": [
      key,
      "a1b2c3d4e5+f6g7h8%2Fi9j0==",
    ],
    "postgres://db/shop?password=***&sslmode=disable": ["x"],
    // Programs quote a URL as they have written it, and its base may come from an unset variable.
    "Failed to parse URL from undefined/v1/rates?api_key=***": ["x"],
    "Invalid URL: 'api.example/v1?base=EUR&token=***'": ["x"],
    "GET https://api.example/my files?sig=*** failed": ["x"],
    "jdbc:sqlserver://db;user=sa;password=***": ["x"],
  };
  for (const [text, secrets] of Object.entries(hidden)) {
    assert.equal(reasonOf(text), text);
    for (const secret of secrets) {
      assert.equal(reasonOf(text.replaceAll("***", () => secret)), text);
    }
  }
  for (const query of ["q=new york", 'filter={"a":1}', "filter=a>5"]) {
    const text = `GET https://api.example/?${query}&api_key=${key}: 500`;
    assert.match(reasonOf(text), /&api_key=\*{3}: 500$/);
  }
  for (
    const text of [
      "Name one with ?key=KEY",
      "POST https://billing.example/v1/subscription-renewals returned 503",
      "See https://docs.example/errors#too-many-open-connections",
      "Did you mean https://shop.example/?",
      `Cannot load file:///app/${key}/mod.js?v=2`,
    ]
  ) assert.equal(reasonOf(text), text);
});

Deno.test("the log, the problems and the events lack the key in a URL, but a key that is a URL stays whole", async () => {
  const sim = simulation({ seed: 1 }), reports: string[] = [];
  const warn = (line: string) => void reports.push(`log ${line}`);
  const settings = {
    topologies: {},
    durable: { store: new MemoryStore() },
  };
  const node = await sim.settle(
    startNode(settings, { ...sim.host("10.0.0.1"), warn }),
  );
  node.events.subscribe((event) =>
    reports.push(`event ${JSON.stringify(event)}`)
  );
  const message =
    `request to https://${key}@api.example/v1/${key}?key=${key} failed`;
  const machine = createMachine({
    invoke: { src: fromPromise(() => Promise.reject(new Error(message))) },
  });
  node.spawn("api", machine);
  node.host("page", machine);
  await sim.settle(node.actor("page", "https://shop.example/?p=2").create());
  await sim.advanceAsync(120_000);
  reports.push(
    `problems ${JSON.stringify(await sim.settle(problemsOf(node)))}`,
  );
  await sim.settle(node.stop());
  assert.deepEqual(reports.filter((text) => text.includes(key)), []);
  const places = reports
    .filter((text) =>
      text.includes("https://***@api.example/v1/***?*** failed")
    )
    .map((text) => text.split(" ")[0]);
  assert.deepEqual(new Set(places), new Set(["log", "event", "problems"]));
  assert.match(
    reports.find((text) => text.startsWith("problems"))!,
    /page\/https:\/\/shop\.example\/\?p=2/,
  );
});

Deno.test("no event and no route shows the password in an error", async () => {
  await using shown = await startInspectedNode({
    recent_details: true,
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  const { node, address, events } = shown;
  const request = (path: string, body?: object) =>
    requestAsRoot(address + path, body);
  const check = (place: string, text: string): void => {
    assert.equal(/.{0,150}hunter2/.exec(text)?.[0], undefined);
    assert(
      text.includes("app:***@queue"),
      `${place} lacks the error: ${text.slice(0, 300)}`,
    );
  };
  const read = async (path: string, body?: object) =>
    check(path, await (await request(path, body)).text());
  const rejecting = (error: unknown) =>
    fromPromise(() => Promise.reject(error));
  const machine = createMachine({
    initial: "idle",
    on: { fail: { actions: assign(fail) } },
    states: {
      idle: { on: { load: "text" } },
      text: { invoke: { src: rejecting(secret), onError: "object" } },
      object: {
        invoke: { src: rejecting({ message: secret }), onError: "error" },
      },
      error: {
        invoke: { src: rejecting(new Error(secret)), onError: "unhandled" },
      },
      unhandled: {
        invoke: {
          src: rejecting(new Error("Failed", { cause: new Error(secret) })),
        },
      },
    },
  });
  node.spawn("loader", machine);
  node.host("room", machine, { store: false });
  node.host("board", machine, { store: { everyMs: 100 } });
  node.host("order", machine);
  for (const name of ["loader", "room", "board", "order"]) {
    const isKeyed = name !== "loader";
    await read(
      `v1/actors/${name}/ask?timeout_ms=${patiently.timeoutMs}${
        isKeyed ? "&key=2" : ""
      }`,
      { type: "fail" },
    );
    if (isKeyed) node.actor(name, "3").send({ type: "fail" });
    (isKeyed ? node.actor(name, "1") : node.actor(name)).send({ type: "load" });
  }
  await eventually(async () => {
    assert(
      events.some((it) => it.type === "message_dropped" && it.to === "order/3"),
    );
    await read("v1/actors/order/waiting?key=1");
  });
  check("events", JSON.stringify(events));
  for (
    const path of [
      "v1/problems",
      "v1/actors",
      "inspector/problems",
      "inspector/actors",
      "inspector/recent",
    ]
  ) await read(path);
  for (
    const body of [
      { what: "actor", id: "order/1" },
      { what: "list", type: "order" },
      { what: "crashes", id: "room/1" },
      { what: "keys", type: "room" },
    ]
  ) await read("inspector/durable", body);
  const stream = new StreamReader(await request("inspector/stream"));
  await stream.next();
  check("the frame", JSON.stringify(await stream.frame()));
  await stream.cancel();
});

Deno.test("a reason that an earlier release has stored loses its password in the log and in REST", () => {
  const lines: string[] = [];
  new Problems(() => 0, (line) => lines.push(line)).raise({
    kind: "actors_parked",
    about: { part: "actors", type: "order" },
    cause: { code: "parked", count: 1, reason: secret, isSaved: false },
  });
  assert.match(lines[0]!, /app:\*\*\*@queue/);
  assert.equal(waitingJson({ error: secret } as never).error, reasonOf(secret));
});

Deno.test("REST and the inspector name a step so that it can be retried, even if the name has a password", async () => {
  await using shown = await startInspectedNode({
    warnings: false,
    durable: { store: new MemoryStore() },
  });
  const name = "probe rtsp://admin:1234@camera";
  const src = fromSteps(({ step }) => step(name, fail));
  shown.node.host("site", createMachine({ invoke: { src } }));
  await shown.node.actor("site", "1").create();
  const read = async (path: string, body?: object) =>
    await (await requestAsRoot(shown.address + path, body)).json();
  await eventually(async () => {
    const actor = { what: "actor", id: "site/1" };
    for (
      const waiting of [
        await read("v1/actors/site/waiting?key=1"),
        (await read("inspector/durable", actor)).waiting,
      ]
    ) {
      assert.equal(waiting.step?.status, "failed");
      assert.equal(waiting.steps[0].name, name);
      assert.doesNotMatch(JSON.stringify(waiting), /hunter2/);
      assert.equal(waiting.text.match(/Cannot reach/g).length, 1);
    }
  });
});

Deno.test("what an actor waits for keeps the ids of its relatives", () => {
  const id = "camera/rtsp://admin:1234@camera";
  const ids = { parent: id, children: [id], to: id, stuck: { path: [id] } };
  assert.deepEqual(waitingJson({ ...ids, stepsError: secret } as never), {
    ...ids,
    steps_error: reasonOf(secret),
  });
});

Deno.test("callers and onError get the whole error", async () => {
  const { sim, members: [{ node }] } = await cluster(
    1,
    { seed: 1 },
    { topologies: {}, durable: { store: new MemoryStore() } },
  );
  const loader = node.spawn(
    "loader",
    createMachine({ on: { go: { actions: fail } } }),
  );
  const error = await sim.settle(loader.ask({ type: "go" }).catch((it) => it));
  assert.equal(error.cause.message, secret);
  assert(error.message.endsWith(secret));
  assert.equal(reasonForCaller(error.cause), secret);
  const works = {
    promise: fromPromise(() => Promise.resolve().then(fail)),
    steps: fromSteps(({ step }) => step("call", fail)),
  };
  for (const [type, src] of Object.entries(works)) {
    const caught = Promise.withResolvers<string>();
    node.host(
      type,
      createMachine({
        invoke: {
          src,
          onError: {
            actions: ({ event }: { event: { error: unknown } }) =>
              caught.resolve(Object(event.error).message),
          },
        },
      }),
    );
    await sim.settle(node.actor(type, "1").create());
    assert.equal(await sim.settle(caught.promise), secret);
  }
  await sim.settle(node.stop());
});

Deno.test("the inspector hides the password in a refusal that an earlier release has stored", async () => {
  const message = { event: { type: "book" }, isRequest: true };
  const { key, body } = refusedReceipt(message as never, secret, [1, 0], 0);
  const store = {
    findRefused: () => [{ id: "order/1", key, atMs: 0 }],
    readReceipts: () => [{ body: body!.replace("***", "hunter2") }],
  };
  const { groups } = await refusedAnswer(store as never, "order");
  assert.equal(groups[0]!.error, `Error: ${reasonOf(secret)}`);
  assert.doesNotMatch(groups[0]!.command, /hunter2/);
});

Deno.test("a report hides the password in a caller's reason, wherever that was cut", () => {
  for (let length = 200; length < 260; length++) {
    const text = `${"x".repeat(length)} ${secret} ${"x".repeat(500)}`;
    assert.doesNotMatch(reasonOf(reasonForCaller(text)), /app:h/);
  }
});

Deno.test("a parked actor's password reaches no event and no problem", async () => {
  const { sim, members: [{ node, events }] } = await cluster(
    1,
    { seed: 1 },
    { topologies: {}, durable: { store: new MemoryStore() } },
  );
  const src = fromPromise(() => Promise.resolve().then(fail));
  const machine = createMachine({
    invoke: { src },
    on: { go: { actions: () => {} } },
  });
  node.host("order", machine);
  node.host("board", machine, { store: { everyMs: 1_000 } });
  for (let round = 0; round < 2; round++) {
    for (const type of ["order", "board"]) {
      node.actor(type, "1").send({ type: "go" });
    }
    await sim.advanceAsync(600_000);
  }
  const text = JSON.stringify([events, node.problems()]);
  assert.match(text, /parked[^"]*app:\*\*\*@queue/);
  assert.equal(/.{0,150}hunter2/.exec(text)?.[0], undefined);
  await sim.settle(node.stop());
});
