import assert from "node:assert/strict";
import type { Node } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import {
  type AnyStateMachine,
  assign,
  createMachine,
  fromPromise,
} from "xstate";
import * as yup from "yup";
import { z } from "zod";
import { warnings } from "../../src/problems/from_events.ts";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { account, secret } from "../support/account.ts";
import { deposit, follow, served } from "./world.ts";

const fail = (): never => {
  throw new Error(secret);
};

/** Shows a page whatever it gets. */
const view = {
  snapshot: () => ({}),
  error: (error: unknown) => (error as Error).message,
};

const refused = {
  code: "refused",
  message: "The actor has refused the request",
  isUncertain: false,
};

Deno.test("an error of the store reaches the owner and not view.error, from any replica", async () => {
  await using world = await served({}, { view });
  const actor = world.client().actor("account", "1");
  await assert.rejects(world.settle(actor.ask({ type: "fail" })), {
    message: secret,
  });
  const { store } = world.all, append = store.append.bind(store);
  store.append = (batch) =>
    batch.some(({ state }) => state.includes("odd"))
      ? Promise.reject(new DataRefused("rule 12"))
      : append(batch);
  for (const _ of world.apis) {
    await assert.rejects(
      world.settle(actor.ask({ type: "give", owner: "odd" })),
      refused,
    );
  }
  assert.deepEqual(world.errors.map(String), Array(2).fill("Error: rule 12"));
});

Deno.test("an event that the server itself can't send doesn't reach view.error", async () => {
  await using world = await served(
    {},
    { view, authorize: () => ({ add: { by: fail } }) },
  );
  await assert.rejects(
    world.settle(world.client().actor("account", "1").ask(deposit)),
    refused,
  );
  assert.match(String(world.errors), /Cannot send.*by/);
});

/** Serves another machine, whose only event is `go`. */
function servedAs(
  world: Awaited<ReturnType<typeof served>>,
  machine: AnyStateMachine,
  options = {},
) {
  const node = world.nodes[0] as unknown as Node;
  const { clock } = world.all.sim.host("10.0.0.8");
  node.host("other", machine, options);
  const api = serve(node, {
    other: { events: ["go"], authorize: () => true, view },
  } as never, { clock, onError: (error) => world.errors.push(error) });
  const client = connect("http://localhost", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  return () => world.settle(client.actor("other", "1").ask({ type: "go" }));
}

Deno.test("the owner learns why an actor is parked", async () => {
  await using world = await served();
  const go = servedAs(
    world,
    createMachine({
      invoke: { src: fromPromise(fail) },
      on: { go: { actions: () => {} } },
    }),
  );
  await go();
  await world.pass(600_000);
  await assert.rejects(go(), { code: "parked" });
  assert.match(String(world.errors), /parked.*pin-4711/);
});

Deno.test("if view.error throws, the owner gets both errors", async () => {
  await using world = await served({}, { view: { ...view, error: fail } });
  const { status } = await world.post("ask", { event: { type: "fail" } });
  assert.deepEqual(
    [status, world.errors.map(String)],
    [500, [
      `RangeError: ${secret}`,
      `Error: ${secret}`,
    ]],
  );
});

Deno.test("onError learns the operation and the actor, and which origin was refused", async () => {
  const log: string[] = [];
  await using world = await served(
    {
      onError: (error, during) =>
        log.push(`${during?.operation} ${during?.actor} ${error}`),
    },
    { authorize: fail },
  );
  await world.post("ask", { event: deposit });
  await world.post("send", {}, { origin: "https://other.example" }, "OPTIONS");
  assert.equal(log.length, 2);
  assert.equal(log[0], `ask account/1 Error: ${secret}`);
  assert.match(log[1]!, /^send undefined .*"https:..other.example".*origins/);
});

Deno.test("without onError, or if it throws, the node's log names the operation, the actor, the cause and its stack", async () => {
  for (
    const onError of [undefined, () => Promise.reject(new Error("no log"))]
  ) {
    await using world = await served(
      { onError },
      {
        view: function brokenView(): never {
          throw new Error("no view\n    at forged", { cause: "no disk" });
        },
      },
    );
    follow(world.client().actor("account", "1"));
    await world.pass(100);
    const lines: string[] = [];
    world.all.events.forEach(warnings({ warn: (line) => lines.push(line) }));
    assert.match(
      lines[0]!,
      /^rookery: serve: .*stream account\/1: no view at forged: no disk/,
    );
    assert.match(lines[1]!, /^ {4}at .*brokenView/);
    assert.equal(lines.join().includes("onError: no log"), Boolean(onError));
  }
});

const cents = yup.object({ cents: yup.number().required().positive() });

Deno.test("serve awaits asynchronous schemas for events and input", async () => {
  await using world = await served({}, { accepts: cents, create: cents });
  const actor = world.client().actor("account", "2");
  const invalid = { code: "invalid", message: /^cents: .*positive/ };
  const create = (cents: number) => actor.create({ cents } as never);
  await assert.rejects(world.settle(create(-1)), invalid);
  assert.equal((await world.settle(create(1))).existed, false);
  await assert.rejects(
    world.settle(actor.ask({ ...deposit, cents: -1 })),
    invalid,
  );
  const cast = actor.ask({ ...deposit, cents: "7" as never });
  assert.equal((await world.settle(cast))?.context.cents, 7);
});

Deno.test("the first use of an asynchronous schema by host or spawn says that it must be synchronous", async () => {
  await using world = await served();
  const [node] = world.nodes, accepts = cents as never;
  const message = /must be synchronous, but this one, of yup,/;
  const go = servedAs(world, createMachine({}), { accepts });
  await assert.rejects(go(), refused);
  assert.match(String(world.errors), message);
  node.spawn("till", account, { accepts });
  await assert.rejects(world.settle(node.actor("till").ask(deposit)), {
    message,
  });
});

Deno.test("a state that the host can't store or open doesn't reach view.error", async () => {
  await using world = await served();
  const go = servedAs(
    world,
    createMachine({
      on: { go: { actions: assign({ token: () => Symbol() }) } },
    }),
  );
  await assert.rejects(go(), refused);
  assert.match(String(world.errors.splice(0)), /token/);

  await world.pass(600_000);
  const { store } = world.all, load = store.load.bind(store);
  store.load = async (id) => ({
    ...(await load("account/1"))!,
    id,
    state: "{",
  });
  await assert.rejects(go(), refused);
  assert.equal(world.errors.length, 1);
});

/** A Zod schema whose refinement rejects. A rejection that nobody handles fails this file. */
function rejecting() {
  const counted = {
    runs: 0,
    schema: z.object({
      type: z.string().refine(() => {
        counted.runs++;
        return Promise.reject(new Error("no database"));
      }),
    }) as never,
  };
  return counted;
}

Deno.test("an asynchronous Zod refinement that rejects fails only its call", async () => {
  const zod = rejecting();
  await using world = await served({}, { accepts: zod.schema });
  const { status } = await world.post("ask", { event: deposit });
  assert.deepEqual([status, zod.runs], [500, 1]);
  assert.deepEqual(world.errors.map(String), ["Error: no database"]);
});

Deno.test("host and spawn refuse such a Zod schema, and leave none of its promises unhandled", async () => {
  await using world = await served();
  const zod = rejecting(), [node] = world.nodes;
  const message = /must be synchronous, but this one, of zod,/;
  const go = servedAs(world, createMachine({}), { accepts: zod.schema });
  await assert.rejects(go(), refused);
  assert.match(String(world.errors), message);
  node.spawn("till", account, { accepts: zod.schema });
  await assert.rejects(world.settle(node.actor("till").ask(deposit)), {
    message,
  });
  // A durable actor repeats a first step that fails, once it has read that no creation waits.
  assert.equal(zod.runs, 3);
});

Deno.test("Zod's transforms and messages apply in serve and in spawn", async () => {
  const accepts = z.object({
    type: z.string(),
    cents: z.number().positive("too little").transform((n) => 2 * n),
  }) as never;
  await using world = await served({}, { accepts });
  world.nodes[0].spawn("till", account, { accepts });
  for (
    const actor of [
      world.client().actor("account", "1"),
      world.nodes[0].actor("till"),
    ] as { ask(event: object): Promise<{ context: { cents: number } }> }[]
  ) {
    assert.equal((await world.settle(actor.ask(deposit))).context.cents, 10);
    await assert.rejects(
      world.settle(actor.ask({ ...deposit, cents: 0 })),
      /cents: too little/,
    );
  }
});

Deno.test("the error of a spawned machine goes only to the log, with its own stack", async () => {
  await using world = await served();
  const node = world.nodes[0] as unknown as Node;
  const { clock } = world.all.sim.host("10.0.0.8");
  function checkBalance(): never {
    throw new Error("no money");
  }
  const till = createMachine({ on: { pay: { actions: checkBalance } } });
  const entry = { spawned: true, events: ["pay"], authorize: () => true };
  const api = serve(node, { till: { ...entry, view } } as never, { clock });
  const client = connect("http://localhost", {
    clock,
    fetch: (url, init) => api(new Request(url, init)),
  });
  node.spawn("till", till);
  await assert.rejects(
    world.settle(client.actor("till").ask({ type: "pay" })),
    { code: "unavailable", message: /^(?!.*no money)/ },
  );
  const [report, ...more] = reportsOf(world);
  assert.deepEqual(more, []);
  assert.match(report!.reason, /^ask till: .*no money/);
  assert.match(report!.stack![0]!, /checkBalance/);
});

function reportsOf({ all }: Awaited<ReturnType<typeof served>>) {
  return all.events.filter((event) => event.type === "listener_failed");
}

Deno.test("the node's log says how many different errors it has left out", async () => {
  await using world = await served({ onError: undefined }, { authorize: fail });
  for (let key = 0; key < 20; key++) {
    await world.post("snapshot", { key: `${key}` });
  }
  await world.pass();
  const reports = reportsOf(world);
  assert.deepEqual([reports.length, reports[16]?.count], [17, 4]);
  assert.match(reports[16]!.reason, /left out: 4$/);
});

Deno.test("refused origins don't crowd other errors out of the log", async () => {
  await using world = await served({ onError: undefined }, { authorize: fail });
  for (let page = 0; page < 200; page++) {
    await world.post("ask", {}, { origin: `http://page${page}.example` });
    if (page < 150) await world.pass(200);
  }
  await world.post("snapshot");
  const lines: string[] = [];
  world.all.events.forEach(warnings({ warn: (line) => lines.push(line) }));
  assert.ok(lines.join().includes(secret));
  await world.pass(60_000);
  assert.equal(
    reportsOf(world).reduce((sum, { count }) => sum + count, 0),
    201,
  );
});

Deno.test("a view with a reserved name still serves its other fields", async () => {
  await using world = await served(
    {},
    { view: (): object => ({ total: 1, status: "paid" }) },
  );
  const actor = world.client().actor("account", "1");
  const shown = await world.settle(actor.snapshot());
  assert.deepEqual({ ...shown }, { ...shown, total: 1, status: "active" });
  assert.deepEqual(world.errors, []);
});
