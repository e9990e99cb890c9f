import assert from "node:assert/strict";
import { useSelector } from "@xstate/react";
import { createElement } from "react";
import { renderToString } from "react-dom/server";
import type { ByKey } from "rookery";
import { createActor, createMachine, fromCallback } from "xstate";
import {
  isPossible,
  possibleIn,
} from "../../src/protocol/messaging/possible.ts";
import { account } from "../support/account.ts";
import { pair } from "../support/typed_pair.ts";
import { Replicas } from "./replicas.ts";

interface Actors {
  account: ByKey<typeof account>;
  till: typeof account;
}

const deposit = { type: "deposit", cents: 1 } as const;
const upTo = (length: number): number[] =>
  Array.from({ length }, (_, at) => at + 1);

async function twoHandles(all: Replicas<Actors>, requireCreate = false) {
  const [a, b] = [await all.start(), await all.start()];
  for (const node of [a, b]) node.host("account", account, { requireCreate });
  return [a.actor("account", "1"), b.actor("account", "1")] as const;
}

Deno.test("replicas that share only the store get each emitted event once and in order, also after a long pause", async () => {
  await using all = new Replicas<Actors>();
  const handles = await twoHandles(all);
  const totals = handles.map((handle) => {
    const seen: number[] = [];
    handle.on("deposited", ({ total }) => seen.push(total), {
      onMissed: () => seen.push(NaN),
    });
    return seen;
  });
  await all.sim.advanceAsync(1_000);
  await all.sim.settle(
    Promise.all(upTo(600).map((n) => handles[n % 2]!.ask(deposit))),
  );
  await all.sim.advanceAsync(11 * 60_000);
  handles[0].send(deposit);
  await all.sim.advanceAsync(2_000);
  assert.deepEqual(totals, [upTo(601), upTo(601)]);
});

for (const requireCreate of [false, true]) {
  Deno.test(`a listener gets the first and last events, and none of a step that isn't stored (requireCreate: ${requireCreate})`, async () => {
    await using all = new Replicas<Actors>();
    const [actor] = await twoHandles(all, requireCreate);
    const seen: string[] = [];
    actor.subscribe(() => {});
    actor.on(
      "*",
      (event) => seen.push("text" in event ? event.text : event.type),
    );
    await all.sim.settle<unknown>(
      requireCreate ? actor.create() : actor.ask({ type: "balance" }),
    );
    await assert.rejects(
      all.sim.settle(actor.ask({ type: "fail" })),
      RangeError,
    );
    const { append } = all.store;
    all.store.append = () => Promise.reject(new Error("disk full"));
    actor.send({ type: "close" });
    await all.sim.advanceAsync(2_000);
    assert.deepEqual(seen, ["opened"]);
    all.store.append = append;
    await all.sim.advanceAsync(8_000);
    assert.deepEqual(seen, ["opened", "last", "closed"]);
  });
}

Deno.test("a listener on another node learns of events that it missed, and gets later ones", async () => {
  await using all = new Replicas<Actors>();
  (await all.start()).host("account", account);
  const actor = (await all.start()).actor("account", "1");
  const seen: unknown[] = [];
  actor.on("noted", ({ text }) => seen.push(text.length), {
    onMissed: () => seen.push("gap"),
  });
  actor.on("noted", () => {});
  for (const lengths of [[70_000], [40_000, 40_001], [1]]) {
    for (const length of lengths) {
      actor.send({ type: "note", text: "x".repeat(length) });
    }
    await all.sim.advanceAsync(1_000);
  }
  assert.deepEqual(seen, ["gap", "gap", 40_001, 1]);
  assert.ok(all.events.some(({ type }) => type === "listener_failed"));
});

Deno.test("emitted events are stored only while someone listens, and are deleted with the actor", async () => {
  await using all = new Replicas<Actors>();
  const node = await all.start();
  node.host("account", account);
  const actor = node.actor("account", "1");
  const isKeptAfter = async (work: Promise<unknown>): Promise<boolean> => {
    await all.sim.settle(work);
    return (await all.store.load("account/1"))!.state.includes("deposited");
  };
  assert.equal(await isKeptAfter(actor.ask(deposit)), false);
  const { unsubscribe } = actor.on("*", () => {});
  assert.equal(await isKeptAfter(actor.ask(deposit)), true);
  assert.equal(await isKeptAfter(actor.delete()), false);
  assert.equal(await isKeptAfter(actor.ask(deposit)), true);
  unsubscribe();
  await all.sim.advanceAsync(601_000);
  assert.equal(await isKeptAfter(actor.ask(deposit)), false);
});

Deno.test("a spawned actor's events reach another node, which learns of a restart", async () => {
  await using nodes = await pair();
  const own = nodes.a.spawn("till", account);
  nodes.a.spawn(
    "echo",
    fromCallback(({ receive, emit }) =>
      receive((event) => queueMicrotask(() => emit(event)))
    ),
  );
  await nodes.pass(1_000);
  const seen: unknown[] = [];
  const till = nodes.b.actor("till"), echo = nodes.b.actor("echo");
  till.on("*", (event) => seen.push(event.total ?? event.type), {
    onMissed: () => seen.push("gap"),
  });
  echo.on("ping", ({ at }) => seen.push(at));
  for (
    const step of [
      () => upTo(300).forEach(() => till.send(deposit)),
      () => own.send({ type: "note", text: "no change of state" }),
      () => echo.send({ type: "ping", at: new Date(5) }),
      () => own.send({ type: "fail" }),
      () => own.send({ type: "close" }),
    ]
  ) {
    step();
    await nodes.pass(3_000);
  }
  assert.deepEqual(seen, [
    ...upTo(300),
    "noted",
    new Date(5),
    "gap",
    "noted",
    "closed",
  ]);
});

Deno.test("getSnapshot has the subscribers' latest snapshot, which knows the possible events", async () => {
  await using all = new Replicas<Actors>();
  const [durable] = await twoHandles(all);
  for (const actor of [durable, (await all.start()).spawn("till", account)]) {
    const can = () =>
      (["withdraw", "close"] as const).filter((type) =>
        actor.getSnapshot()?.can({ type, cents: 99 })
      );
    assert.deepEqual([actor.getSnapshot()], [undefined]);
    actor.subscribe(() => {});
    await all.sim.advanceAsync(1_000);
    assert.deepEqual(can(), ["close"]);
    const answer = await all.sim.settle(actor.ask(deposit));
    await all.sim.advanceAsync(1_000);
    assert.deepEqual(can(), ["withdraw"]);
    assert.equal(actor.getSnapshot(), actor.getSnapshot());
    assert.ok(actor.getSnapshot()!.possibleEvents.includes("deposit"));
    assert.deepEqual(actor.getSnapshot(), answer);
    const Balance = (): number | undefined =>
      useSelector(actor, (snapshot) => snapshot?.context.cents);
    assert.equal(renderToString(createElement(Balance)), "1");
  }
});

Deno.test("without a subscriber, no guard runs for an event that wasn't sent", async () => {
  let calls = 0;
  const machine = createMachine({
    on: {
      poke: { actions: () => {} },
      other: { guard: () => ++calls > 0, actions: () => {} },
    },
  });
  await using all = new Replicas();
  const node = await all.start();
  node.host("kept", machine);
  const actors: {
    ask(event: { type: "poke" }): Promise<unknown>;
    snapshot(): Promise<unknown>;
    waitFor(predicate: () => boolean): Promise<unknown>;
  }[] = [node.actor("kept", "1"), node.spawn("plain", machine)];
  for (const actor of actors) {
    await all.sim.settle(
      Promise.all([actor.ask({ type: "poke" }), actor.snapshot()]),
    );
  }
  assert.equal(calls, 0);
  for (const actor of actors) await all.sim.settle(actor.waitFor(() => true));
  assert.equal(calls, 2);
});

Deno.test("an event is impossible only if no payload could make the machine take it", () => {
  const actions = (): void => {};
  const possible = possibleIn(
    createActor(createMachine({
      initial: "inner",
      on: {
        forbidden: { actions },
        outer: { actions },
        "mouse.*": { guard: ({ event }) => event.type === "mouse.up", actions },
      },
      states: {
        inner: {
          after: { 5: { actions } },
          on: {
            forbidden: {},
            "mouse.off": {},
            never: { guard: ({ event }) => event.type !== "never", actions },
            reads: { guard: ({ event }) => event.n > 1, actions },
            tests: { guard: ({ event }) => "n" in event, actions },
            lists: {
              guard: ({ event }) => Object.keys(event).length > 1,
              actions,
            },
          },
        },
      },
    })).getSnapshot(),
  );
  const yes = ["outer", "mouse", "mouse.up", "reads", "tests", "lists"];
  const no = ["forbidden", "mouse.off", "mousepad", "never", "constructor"];
  assert.deepEqual(
    [...yes, ...no].filter((type) => isPossible(possible, type)),
    yes,
  );
  assert.doesNotMatch(JSON.stringify(possible), /xstate/);
});
