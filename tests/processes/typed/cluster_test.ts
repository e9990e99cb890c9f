import assert from "node:assert/strict";
import { fromCallback, fromPromise, fromTransition } from "xstate";
import * as v from "valibot";
import { ActorError, type Node, type Reply } from "rookery";
import { eventsOf } from "../../support/sim_distribution.ts";
import { pair } from "../../support/typed_pair.ts";
import { type Actors, counter, pinger, ponger, worker } from "./actors.ts";

Deno.test("an actor is called by its name from another node, also before it starts", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, settle } = nodes;
  const remote = b.actor("counter");
  remote.send({ type: "add", n: 5 });
  const early = remote.ask({ type: "get" });
  a.spawn("counter", counter);
  assert.equal(await settle(early), 5);
  const { context } = await settle(remote.ask({ type: "add", n: 1 }));
  assert.equal(context.count, 6);
  const snapshot = await settle(remote.snapshot());
  assert.deepEqual(snapshot.context, { count: 6 });
});

Deno.test("events of one sender arrive in order", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, settle } = nodes;
  const numbers = fromTransition(
    (all: number[], event: { type: "n"; n: number }) => [...all, event.n],
    [],
  );
  (a as Node).spawn("counter", numbers);
  const actor = (b as Node).actor("counter");
  for (let n = 0; n < 500; n++) actor.send({ type: "n", n });
  const { context } = await settle(actor.ask({ type: "n", n: 500 }));
  assert.deepEqual(context, Array.from({ length: 501 }, (_, n) => n));
});

Deno.test("an event arrives although its sender's node stops right after it", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, settle, pass } = nodes;
  const local = a.spawn("counter", counter);
  const remote = b.actor("counter");
  await settle(remote.ask({ type: "get" }));
  remote.send({ type: "add", n: 5 });
  await settle(b.stop());
  await pass(1_000);
  assert.equal(await settle(local.ask({ type: "get" })), 5);
});

Deno.test("an actor's reference works in `sendTo` and within events on other nodes", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, settle } = nodes;
  b.spawn("ponger", ponger);
  const actor = a.spawn("pinger", pinger, {
    input: { peer: a.actor("ponger").ref },
  });
  actor.send({ type: "go" });
  const { context, value } = await settle(
    b.actor("pinger").waitFor((snapshot) =>
      snapshot.hasTag("happy") && snapshot.matches("answered")
    ),
  );
  assert.equal(value, "answered");
  assert.deepEqual(context.at, new Date(5));
});

Deno.test("a caller gets the error that an actor replies with, or crashes with", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, failure, settle } = nodes;
  type Buy = { type: "buy"; n: number; reply: Reply<string> };
  (a as Node).spawn(
    "shop",
    fromCallback<Buy>(({ receive }) =>
      receive(async ({ n, reply }) => {
        await Promise.resolve();
        reply(
          n > 3
            ? Promise.reject(new RangeError("sold out", { cause: n }))
            : Promise.resolve("sold"),
        );
      })
    ),
  );
  const shop = (b as Node<{ shop: Buy }>).actor("shop");
  assert.equal(await settle(shop.ask({ type: "buy", n: 1 })), "sold");
  const error = await failure(shop.ask({ type: "buy", n: 4 }));
  assert(error instanceof RangeError);
  assert.deepEqual([error.message, error.cause], ["sold out", 4]);
  assert.match(error.stack!, /cluster_test/);

  a.spawn("jobs", worker);
  const crash = await failure(
    b.actor("jobs").ask({ type: "square", n: 5_000 }),
  );
  assert(crash instanceof ActorError);
  assert.equal(
    crash.message,
    `jobs on ${a.name} crashed while handling "square": RangeError: too big: 5000`,
  );
  assert(crash.cause instanceof RangeError);
  assert.match(crash.cause.stack!, /actors\.ts/);
  assert.equal(
    await settle(b.actor("jobs").ask({ type: "square", n: 7 })),
    49,
    "it restarted",
  );
});

Deno.test("events that a schema refuses never reach the actor", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, cluster: { members }, failure, settle } = nodes;
  const Square = v.object({ type: v.literal("square"), n: v.number() });
  a.spawn("jobs", worker, { accepts: Square });
  const jobs = b.actor("jobs");
  const error = await failure(jobs.ask({ type: "square", n: "2" as never }));
  assert(error instanceof TypeError);
  assert.equal(
    error.message,
    'Invalid event "square": n: Invalid type: Expected number but received "2"',
  );
  for (const n of ["2", "3", "4"]) jobs.send({ type: "square", n } as never);
  assert.equal(await settle(jobs.ask({ type: "square", n: 2 })), 4);
  const { context } = await settle(jobs.snapshot());
  assert.equal(context, 1);
  const dropped = eventsOf(members[0], "message_dropped");
  assert.equal(dropped.length, 1, "the others follow within a second");
  assert.match(dropped[0]!.reason, /Invalid event "square"/);
  assert.throws(
    () => jobs.send({ type: "xstate.stop" } as never),
    /Cannot send an event of the type xstate.stop/,
  );
  assert.throws(
    () => jobs.send({ type: "square", why: () => 1 } as never),
    /Cannot send why: it is a function/,
  );
});

Deno.test("a name that two nodes use is an error that names both", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, failure, pass } = nodes;
  a.spawn("counter", counter);
  b.spawn("counter", counter);
  await pass(100);
  const error = await failure(a.actor("counter").ask({ type: "get" }));
  assert.equal(error.code, "ambiguous");
  assert.match(
    error.message,
    new RegExp(`${a.name} and ${b.name}.*node\\.group\\("counter"\\)`),
  );
});

Deno.test("an actor keeps its name and groups when it restarts", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, failure, settle, pass } = nodes;
  a.spawn("jobs", worker, { groups: ["jobs"] });
  await pass(100);
  assert.equal(b.group("jobs").members.length, 1);
  await failure(b.actor("jobs").ask({ type: "square", n: 5_000 }));
  assert.equal(await settle(b.actor("jobs").ask({ type: "square", n: 3 })), 9);
  assert.equal(await settle(b.group("jobs").ask({ type: "square", n: 4 })), 16);
  assert.deepEqual(b.group("jobs").members.map(({ node }) => node), [a.name]);
});

Deno.test("subscribers get the current snapshot, later ones, and the restart", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, pass } = nodes;
  const actor = a.spawn("counter", counter);
  const seen: number[] = [];
  const subscription = b.actor("counter").subscribe(({ context }) =>
    seen.push(context.count)
  );
  await pass(100);
  actor.send({ type: "add", n: 1 });
  await pass(100);
  for (const n of [1, 1, 1]) actor.send({ type: "add", n });
  await pass(100);
  assert.deepEqual([seen[0], seen[1], seen.at(-1)], [0, 1, 4]);
  subscription.unsubscribe();
  const { length } = seen;
  actor.send({ type: "add", n: 1 });
  await pass(100);
  assert.equal(seen.length, length);
});

Deno.test("a promise's output is its last snapshot", async () => {
  await using nodes = await pair<Actors>();
  const { a, settle } = nodes;
  const job = fromPromise<number, { n: number }>(async ({ input }) => {
    await Promise.resolve();
    return input.n * 2;
  });
  const handle = (a as Node).spawn("job", job, { input: { n: 4 } });
  const { output } = await settle(
    handle.waitFor(({ status }) => status === "done"),
  );
  assert.equal(output, 8);
});

Deno.test("cancelling a request aborts the work for it", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, failure, pass } = nodes;
  type Slow = { type: "work"; reply: Reply<string> };
  const aborted: string[] = [];
  (a as Node).spawn(
    "slow",
    fromCallback<Slow>(({ receive }) =>
      receive(({ reply }) => {
        reply.signal?.addEventListener(
          "abort",
          () => aborted.push(String(reply.signal?.reason)),
        );
      })
    ),
  );
  const slow = (b as Node<{ slow: Slow }>).actor("slow");
  const stop = new AbortController();
  const work = slow.ask({ type: "work" }, { signal: stop.signal });
  await pass(100);
  stop.abort(new Error("no longer needed"));
  assert.equal((await failure(work)).message, "no longer needed");
  await pass(100);
  assert.deepEqual(aborted, ["AbortError: The caller gave up"]);
  const late = await failure(slow.ask({ type: "work" }, { timeoutMs: 200 }));
  assert.equal(late.code, "timeout");
  await pass(100);
  assert.equal(aborted.length, 2);
});

Deno.test("a request that is cancelled while its connection is busy is aborted too", async () => {
  await using nodes = await pair();
  const { a, b, cluster: { sim }, failure, pass } = nodes;
  const replies: Reply<string>[] = [];
  a.spawn(
    "slow",
    fromCallback<{ type: string; reply: Reply<string> }>(({ receive }) =>
      receive((event) => {
        if (event.type === "work") replies.push(event.reply);
      })
    ),
  );
  await pass(100);
  const slow = b.actor("slow");
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  while (slow.send({ type: "note", text: "x".repeat(20_000) }));
  const stop = new AbortController();
  const work = slow.ask({ type: "work" }, { signal: stop.signal });
  stop.abort();
  await failure(work);
  sim.network.heal();
  await pass(3_000);
  assert.deepEqual(replies.map(({ signal }) => signal!.aborted), [true]);
});

Deno.test("a subscription survives a busy connection", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, cluster: { sim }, pass } = nodes;
  a.spawn("counter", counter);
  await pass(100);
  const actor = b.actor("counter");
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  const event = { type: "add", n: 1, text: "x".repeat(20_000) } as const;
  while (actor.send(event));
  for (let more = 0; more < 1_024; more++) actor.send(event);
  const seen: unknown[] = [];
  actor.subscribe({
    next: ({ context }) => seen.push(context.count),
    error: (error) => seen.push(error),
  });
  await pass(100);
  sim.network.heal();
  await pass(5_000);
  assert.equal(typeof seen.at(-1), "number");
});

Deno.test("a node without groups reports no loss when another one looks for them", async () => {
  await using nodes = await pair<Actors>();
  const { a, cluster: { members }, pass } = nodes;
  a.spawn("jobs", worker, { groups: ["jobs"] });
  a.erlang.groups("own_scope");
  await pass(100);
  assert.deepEqual(eventsOf(members[1], "message_dropped"), []);
});

Deno.test("an event for an actor that has restarted is reported with its pid", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, cluster: { members }, failure, pass } = nodes;
  a.spawn("jobs", worker, { groups: ["jobs"] });
  await pass(100);
  const [member] = b.group("jobs").members;
  await failure(member!.ask({ type: "square", n: 5_000 }));
  member!.send({ type: "square", n: 1 } as never);
  await pass(100);
  const [dropped] = eventsOf(members[0], "message_dropped");
  assert.match(dropped!.to, /^#Pid</);
});

Deno.test("a request that the machine ignores in its state is an error", async () => {
  await using nodes = await pair<Actors>();
  const { a, failure } = nodes;
  const error = await failure(
    a.spawn("counter", counter).ask({ type: "go" } as never),
  );
  assert.equal(
    error.message,
    `counter on ${a.name} ignores "go" in its current state`,
  );
});

Deno.test("a sender learns that it should wait, and its further events wait in their order", async () => {
  await using nodes = await pair<Actors>();
  const { a, b, cluster: { members, sim }, failure, settle, pass } = nodes;
  type Note = { type: "note"; n: number; text: string };
  const notes = fromTransition(
    (all: readonly number[], { n }: Note) => [...all, n],
    [],
  );
  (a as Node).spawn("notes", notes);
  await pass(100);
  const actor = (b as Node<{ notes: typeof notes }>).actor("notes");
  const note = (n: number) =>
    ({ type: "note", n, text: "x".repeat(20_000) }) as const;
  sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  let n = 0;
  while (actor.send(note(n))) n++;
  for (let more = 0; more < 1_100; more++) actor.send(note(++n));
  const asked = Array.from({ length: 1_024 }, () => actor.snapshot());
  assert.equal((await failure(actor.ask(note(-1)))).code, "busy");
  sim.network.heal();
  await settle(Promise.all(asked));
  const { context } = await settle(actor.ask(note(-2)));
  const delivered = context.filter((n) => n >= 0);
  assert.deepEqual(
    delivered,
    Array.from({ length: n + 1 }, (_, n) => n),
  );
  assert.deepEqual(eventsOf(members[1], "message_dropped"), []);
});
