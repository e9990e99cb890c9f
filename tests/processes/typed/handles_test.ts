// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { assign, createMachine, emit, fromTransition, toPromise } from "xstate";
import { actorOf, waitForMembers, waitForNodes } from "rookery";
import { serve } from "rookery/serve";
import type { RunningActors } from "../../../src/processes/actors.ts";
import { Observation } from "../../../src/processes/typed/observation.ts";
import { cluster } from "../../support/sim_cluster.ts";
import {
  connecting,
  eventsOf,
  isMesh,
} from "../../support/sim_distribution.ts";
import { pair } from "../../support/typed_pair.ts";

const counter = createMachine({
  types: {} as { context: { n: number } },
  context: ({ input }: any) => ({ n: input ?? 0 }),
  initial: "open",
  states: { open: { on: { close: "closed" } }, closed: { type: "final" } },
  output: ({ context }) => context.n,
  on: {
    add: {
      actions: [
        assign({ n: ({ context }) => context.n + 1 }),
        emit(({ context }) => ({ type: "added", n: context.n })),
      ],
    },
    self: { actions: ({ event, self }) => event.reply(self) },
    own: { actions: ({ event, self }) => event.reply(actorOf(self).ref) },
    crash: {
      actions: () => {
        throw new Error("crash");
      },
    },
  },
});

Deno.test("the handle of spawn and references to self follow restarts, but not the name", async () => {
  await using nodes = await pair();
  const { a, b, settle, failure, pass, cluster } = nodes;
  const first = a.spawn("counter", counter);
  const refs: any[] = [
    await settle(b.actor("counter").ask({ type: "self" })),
    await settle(b.actor("counter").ask({ type: "own" })),
  ];
  const seen: unknown[] = [];
  for (const actor of [first, refs[0]]) {
    actor.subscribe({ next() {}, error: ({ code }: any) => seen.push(code) });
  }
  // The fourth crash suspends it.
  for (let left = 4; left > 0; left--) first.send({ type: "crash" });
  await pass(100);
  const addAll = async () => {
    for (const actor of [first, ...refs]) actor.send({ type: "add" });
    await pass(3_000);
    return (await settle<any>(b.actor("counter").snapshot())).context.n;
  };
  assert.equal(await addAll(), 3);
  assert.deepEqual(seen, []);

  first.stop();
  const second = a.spawn("counter", counter, { input: 10 });
  assert.equal(await addAll(), 10);
  assert.deepEqual(seen, ["noproc", "noproc"]);
  const { message } = await failure(first.ask({ type: "add" }));
  assert.equal(message, "counter on n1@10.0.0.1 has ended");
  assert.equal(first.stop(), false);
  assert.deepEqual(
    eventsOf(cluster.members[0], "message_dropped")
      .filter(({ event }) => event === "add").map(({ to }) => to),
    ["counter", "counter"],
  );

  second.send({ type: "close" });
  a.spawn("counter", counter, { input: 20 });
  assert.equal((await second.snapshot()).context.n, 10);
  assert.equal(await toPromise(second.ref), 10);
});

Deno.test("the handle of a supervisor leaves a later one with its name alone", async () => {
  await using nodes = await pair();
  const first = nodes.a.supervisor("desk");
  first.stop();
  const till = nodes.a.supervisor("desk").spawn("till", counter);
  first.stop();
  assert.throws(() => first.spawn("printer", counter), { code: "stopped" });
  assert.equal((await nodes.settle(till.snapshot())).status, "active");
});

Deno.test("ending a subscription again leaves later ones alone", async () => {
  await using nodes = await pair();
  const pubsub = nodes.a.pubsub("Shop.PubSub");
  const { lifecycle } = nodes.cluster.members[0].node;
  for (
    const [subscribe, cause] of [
      [(f: any) => pubsub.subscribe("t", f), () => pubsub.broadcast("t", 1)],
      [(f: any) => lifecycle.subscribe(f), () => nodes.a.spawn("c", counter)],
    ] as const
  ) {
    let calls = 0;
    const listener = () => calls++, end = subscribe(listener);
    end();
    const later = subscribe(listener);
    end();
    cause();
    later();
    assert.equal(calls, 1);
  }
});

Deno.test("a member has the name of its actor, and one handle while it runs", async () => {
  await using nodes = await pair();
  const { a, b, pass } = nodes;
  const [ann] = ["ann", "bob"].map((name) =>
    a.spawn(name, counter, { groups: ["online"] })
  );
  await pass(100);
  const before = b.group("online").members;
  assert.deepEqual(before.map(({ name, ref }) => [name, ref.id]), [
    ["ann", "ann"],
    ["bob", "bob"],
  ]);
  ann!.stop();
  await pass(100);
  const { members } = b.group("online");
  assert.deepEqual(before.filter((m) => !members.includes(m)), [before[0]]);
  assert.equal(before[0]!.name, "ann");
  await b.disconnect(a.name);
  const [bob] = await nodes.settle(waitForMembers(b.group("online")));
  assert.equal(bob!.name, "bob");
});

Deno.test("an observer without a function for errors has its end published", async () => {
  await using nodes = await pair();
  const actor = nodes.a.spawn("counter", counter);
  actor.subscribe(() => {});
  const other = nodes.a.spawn("other", counter);
  other.ref.subscribe(() => {});
  nodes.a.spawn("third", counter).subscribe(() => {});
  await nodes.pass(10);
  actor.stop();
  other.stop();
  await nodes.pass(10);
  await nodes.settle(nodes.a.stop());
  assert.deepEqual(
    eventsOf(nodes.cluster.members[0], "listener_failed").map((e) => e.reason),
    ["counter", "other"].map((name) => `${name} on n1@10.0.0.1 has ended`),
  );
});

Deno.test("a listener is told that its actor has finished, unless that starts again", async () => {
  await using nodes = await pair();
  const { a, b, pass } = nodes;
  for (
    const [restart, expected] of [
      ["transient", [1, "complete"]],
      ["permanent", [1, "missed", 1]],
    ] as const
  ) {
    const actor = a.spawn(restart, counter, { restart }), heard: unknown[] = [];
    b.actor(restart).on("added", ({ n }) => heard.push(n), {
      onMissed: () => heard.push("missed"),
      onComplete: () => heard.push("complete"),
    });
    for (const type of ["add", "close", "add"]) {
      await pass(100);
      actor.send({ type });
    }
    await pass(100);
    assert.deepEqual(heard, expected);
  }
});

Deno.test("while two actors have a name, observers wait in line and calls fail", async () => {
  await using nodes = await pair();
  const { a, b, pass, failure, cluster } = nodes;
  a.spawn("counter", counter);
  const second = b.spawn("counter", counter);
  await pass(100);
  const actor = b.actor("counter"), heard: unknown[] = [];
  actor.on("added", ({ n }) => heard.push(n), {
    onMissed: () => heard.push("missed"),
  });
  const startMs = cluster.sim.clock.nowMs();
  assert.equal((await failure(actor.snapshot())).code, "ambiguous");
  assert(cluster.sim.clock.nowMs() - startMs < 100);
  const { code } = await failure(actor.waitFor(() => true));
  assert.equal(code, "ambiguous");
  await pass(25_300);
  second.stop();
  actor.send({ type: "add" });
  await pass(100);
  assert.deepEqual(heard, [1]);
  b.spawn("counter", counter);
  assert.equal(eventsOf(cluster.members[1], "name_ambiguous").length, 2);
});

Deno.test("a name is published as ambiguous once, however many nodes take it", async () => {
  await using joined = await cluster(3, { seed: 1 }, connecting());
  assert(joined.sim.runUntil(() => isMesh(joined), 20_000));
  for (const { node } of joined.members) {
    node.spawn("jobs", counter);
    await joined.sim.advanceAsync(100);
  }
  for (const member of joined.members) {
    assert.deepEqual(
      eventsOf(member, "name_ambiguous").map((
        { name, nodes },
      ) => [name, nodes]),
      [["jobs", ["n1@10.0.0.1", "n2@10.0.0.2"]]],
    );
  }
});

Deno.test("a new connection repeats nothing, and the subscriber of a member ends with it", async () => {
  await using nodes = await pair();
  const { a, b, pass } = nodes;
  const own = a.spawn("counter", counter, { groups: ["all"] });
  const seen: unknown[] = [], ofMember: unknown[] = [];
  b.actor("counter").subscribe(({ context }: any) => seen.push(context.n));
  await pass(100);
  await b.disconnect(a.name);
  const [member] = await nodes.settle(waitForMembers(b.group("all")));
  member!.subscribe({
    next: ({ context }: any) => ofMember.push(context.n),
    error: ({ code }: any) => ofMember.push(code),
  });
  for (const type of ["add", "crash", "add"]) {
    await pass(2_000);
    own.send({ type });
  }
  await pass(100);
  assert.deepEqual([seen, ofMember], [[0, 1, 0, 1], [0, 1, "exit"]]);
});

Deno.test("a copy that may have a twin gets a new epoch, but doesn't repeat its snapshot", async () => {
  await using nodes = await pair();
  const { messaging } = (nodes.a.erlang as RunningActors).access;
  const moved = (observed: any, isSure: boolean, changes = false) => {
    let snapshot = { status: "active" };
    const recipient: any = { snapshot: () => snapshot };
    messaging.resume(recipient, observed, isSure);
    if (changes) snapshot = { ...snapshot };
    return messaging.observed(recipient)!;
  };
  const seen = ({ version, ...details }: any) =>
    new Observation({ status: "active" }, version, {
      possible: [],
      ...details,
    });
  const first = { epoch: "first", version: 500 };
  const twin = moved(first, false), later = moved(moved(twin, true), false);
  assert.equal(new Set([first, twin, later].map((o) => o.epoch)).size, 3);
  for (const same of [twin, later, moved(first, true)]) {
    assert(seen(same).repeats(seen(first)));
  }
  for (const isSure of [true, false]) {
    assert(!seen(moved(first, isSure, true)).repeats(seen(first)));
  }
});

Deno.test("what is closed leaves no memory behind in its node", async () => {
  setFlagsFromString("--expose-gc");
  const collect = runInNewContext("gc") as () => void;
  await using nodes = await pair();
  const { a, b, pass, cluster: { sim } } = nodes;
  a.spawn("counter", counter);
  const exposed = { spawned: true, events: [], view: () => ({}) };
  const ending = (it: { unsubscribe(): void }) => () => it.unsubscribe();
  const aborting = (wait: (options: any) => Promise<unknown>, held: any) => {
    const stop = new AbortController();
    wait({ signal: stop.signal, timeoutMs: 1e9 }).catch(held);
    return () => stop.abort();
  };
  const kinds: Record<string, (held: () => any) => () => unknown> = {
    serve: (authorize) =>
      serve(b, { counter: { ...exposed, authorize } } as never, {
        clock: sim.host("10.0.0.2").clock,
      }).close,
    subscribe: (held) => ending(b.actor("counter").subscribe(held)),
    on: (held) => ending(b.actor("counter").on("*", held)),
    missing: (held) => ending(b.actor("missing").subscribe(held)),
    waitFor: (held) =>
      aborting((o) => b.actor("counter").waitFor(held, o), held),
    members: (held) =>
      aborting((o) => waitForMembers(b.group("g"), 1, o), held),
    nodes: (held) => aborting((o) => waitForNodes(b, 9, o), held),
    events: (held) => b.events.subscribe(held),
    pubsub: (held) => b.pubsub("Shop.PubSub").subscribe("t", held),
    groups: (held) => b.erlang.groups().watch(held),
    spawn(held) {
      const actor = b.spawn("brief", fromTransition(held, 0));
      return () => actor.stop();
    },
    supervisor(held) {
      const desk = b.supervisor("desk");
      desk.spawn("till", fromTransition(held, 0));
      return () => desk.stop();
    },
  };
  async function use(open: typeof kinds[string]): Promise<WeakRef<object>> {
    const held = () => false, close = open(held);
    await pass(10);
    close();
    return new WeakRef(held);
  }
  const all = new Map<string, WeakRef<object>[]>();
  for (const [kind, open] of Object.entries(kinds)) {
    all.set(kind, [await use(open), await use(open), await use(open)]);
  }
  await pass(2_000);
  // A WeakRef keeps its target until the end of the turn that created or read it.
  await new Promise((resolve) => setTimeout(resolve));
  collect();
  // The runtime may keep the latest function of each place.
  const kept = [...all].filter(([, refs]) => refs.every((ref) => ref.deref()));
  assert.deepEqual(kept.map(([kind]) => kind), []);
});
