import assert from "node:assert/strict";
import * as v from "valibot";
import { assign, createActor, createMachine } from "xstate";
import type { KeyedHandle } from "../../../src/keyed/handle.ts";
import {
  KeyWatches,
  watchesMax,
  watchMs,
} from "../../../src/inspector/node/key_watches.ts";
import { withKeyedAnswers } from "../../../src/inspector/node/keyed_answers.ts";
import { Crashes } from "../../../src/inspector/watch/crashes.ts";
import type {
  DurableAnswers,
  DurableRequest,
  DurableType,
} from "../../../src/inspector/watch/durable.ts";
import {
  type KeyHost,
  keysPage,
  type LiveKey,
} from "../../../src/inspector/watch/keyed.ts";
import type {
  NoPreview,
  Preview,
} from "../../../src/inspector/watch/source.ts";
import { durableRequest } from "../../../src/inspector/watch/viewer_input.ts";
import { VirtualClock } from "../../../src/sim/mod.ts";
import { cluster } from "../../support/sim_cluster.ts";
import { connecting } from "../../support/sim_distribution.ts";

const room = createMachine({
  context: { moves: 0 },
  initial: "open",
  on: {
    move: { actions: assign({ moves: ({ context }) => context.moves + 1 }) },
  },
  states: {
    open: { on: { close: "closed" }, after: { 60_000: "closed" } },
    closed: {},
  },
});

/** Three hosts with these keys. A viewer asks the first. */
async function hostRooms(keys: readonly string[], idleMs?: number) {
  const joined = await cluster(3, { seed: 1 }, connecting());
  const { sim, members } = joined;
  const silent = new Set<string>(), asked: string[] = [];
  const answers = new Map<string, DurableAnswers>();
  const watches = members.map(({ name, node }) => {
    node.host("room", room, { store: false, ...idleMs && { idleMs } });
    const watches = new KeyWatches(
      sim.clock,
      () => `${name}-${sim.clock.nowMs()}`,
    );
    answers.set(
      name,
      withKeyedAnswers(
        () => ({
          name,
          view: node.keyed!,
          clock: sim.clock,
          watches,
          crashes: new Crashes(),
          connected: () => [],
          countPages: () => 0,
          ask: (host, request) => {
            asked.push(host);
            return silent.has(host)
              ? new Promise(() => {})
              : answers.get(host)!(
                v.parse(durableRequest, request)!,
                () => "chart",
              );
          },
          actor: (_, key) => node.actor("room", key) as unknown as KeyedHandle,
        }),
        ({ what }) =>
          Promise.resolve(what === "types" ? [{ name: "order" }] : "durable"),
      ),
    );
    return watches;
  });
  const [first] = members;
  await sim.advanceAsync(5_000);
  await sim.settle(
    Promise.all(keys.map((key) => first.node.actor("room", key).snapshot())),
  );
  return {
    sim,
    members,
    silent,
    asked,
    ask: <Answer>(request: DurableRequest) =>
      sim.settle(answers.get(first.name)!(request, () => "chart")) as Promise<
        Answer
      >,
    async [Symbol.asyncDispose]() {
      for (const one of watches) one.close();
      await sim.settle(Promise.all(members.map(({ node }) => node.stop())));
    },
  };
}

const numbers = (length: number) =>
  Array.from({ length }, (_, n) => `${length - n}`);

Deno.test("each host lists a page of its keys, and one that doesn't answer is named", async () => {
  await using rooms = await hostRooms(numbers(600));
  const { ask, members, silent } = rooms;
  const hosts = await ask<KeyHost[]>({ what: "keys", type: "room" });
  assert.deepEqual(
    hosts.map((
      { node, count, keys, hasMore },
    ) => [node, count, keys.length, hasMore]),
    members.map((
      { name, node },
    ) => [name, node.keyed!.count("room"), keysPage, true]),
  );
  assert.equal(hosts[1]!.keys[0]!.row.value, "open");
  const found = async (keyPrefix: string) =>
    (await ask<KeyHost[]>({ what: "keys", type: "room", keyPrefix })).flatMap((
      { keys },
    ) => keys.map(({ key }) => key));
  assert.deepEqual((await found("60")).sort(), ["60", "600"]);
  assert((await found("1")).includes("1"));
  assert.deepEqual(await ask({ what: "types" }), [{ name: "order" }]);
  assert.deepEqual(
    await ask<DurableType[]>({ what: "types", withKeyed: true }),
    [
      { name: "order" },
      { name: "room", chart: "chart", keyCount: 600, counts: [] },
    ],
  );
  assert(!rooms.asked.includes(members[0].name), "a host doesn't call itself");
  silent.add(members[2].name);
  const counted = await ask<KeyHost[]>({
    what: "keys",
    type: "room",
    isCount: true,
  });
  assert.deepEqual(counted.map(({ problem }) => problem), [
    undefined,
    undefined,
    "n3@10.0.0.3 doesn't answer",
  ]);
  assert.deepEqual(counted.flatMap(({ keys }) => keys), []);
});

Deno.test("a viewer gets each event of a key once, previews and sends events, and follows it to another node", async () => {
  await using rooms = await hostRooms(numbers(12));
  const { ask, asked, members: [, , third], sim } = rooms;
  const id = `room/${[...third.node.keyed!.keys("room")][0]}`;
  let live: LiveKey | undefined;
  const look = async () => {
    live = await ask<LiveKey>({
      what: "key",
      id,
      node: live?.node,
      cursor: live?.cursor,
    });
    return [
      live.row.value,
      live.detail.context,
      ...live.steps.map(({ type }) => type),
    ];
  };
  assert.deepEqual(await look(), ["open", { moves: 0 }]);
  assert.equal(live!.node, third.name);
  const leftMs = live!.detail.timers[0]!.atMs - live!.atMs;
  assert(leftMs > 55_000 && leftMs <= 60_000, `${leftMs}`);
  assert.deepEqual(
    await ask({ what: "send", id, event: { type: "move" } }),
    {},
  );
  const preview = await ask<Preview>({
    what: "preview",
    id,
    event: { type: "close" },
  });
  assert.equal(preview.value, "closed");
  assert.deepEqual(await look(), ["open", { moves: 1 }, "move"]);
  asked.length = 0;
  assert.deepEqual(await look(), ["open", { moves: 1 }]);
  assert.deepEqual(asked, [third.name]);

  await sim.settle(third.node.stop());
  assert.deepEqual(await look(), ["open", { moves: 1 }]);
  assert.notEqual(live!.node, third.name);
  await ask({ what: "send", id, event: { type: "close" } });
  assert.deepEqual(await look(), ["closed", { moves: 1 }, "close"]);
  assert.equal(
    await ask({ what: "send", id: "order/1", event: { type: "pay" } }),
    "durable",
  );
});

Deno.test("looking neither starts a key nor keeps it", async () => {
  await using rooms = await hostRooms(["1"], 5_000);
  const { ask, members, sim } = rooms;
  assert.equal(await ask({ what: "key", id: "room/2" }), null);
  const { reason } = await ask<NoPreview>({
    what: "preview",
    id: "room/2",
    event: { type: "move" },
  });
  assert.equal(reason, "room/2 doesn't run now");
  for (let second = 0; second < 15; second++) {
    await ask({ what: "key", id: "room/1" });
    await sim.advanceAsync(1_000);
  }
  assert.deepEqual(members.map(({ node }) => node.keyed!.count("room")), [
    0,
    0,
    0,
  ]);
});

Deno.test("keys are recorded only while somebody asks, and only so many", () => {
  const clock = new VirtualClock();
  const watches = new KeyWatches(clock, () => "watch");
  const refs = Array.from(
    { length: watchesMax + 1 },
    () => createActor(room).start(),
  );
  const countOf = (at: number) => {
    refs[at]!.send({ type: "move" });
    return watches.stepsAfter(refs[at]!, undefined).steps.length;
  };
  assert.deepEqual(refs.map((_, at) => countOf(at)), refs.map(() => 0));
  assert.equal(clock.timersWaiting, watchesMax);
  clock.advance(watchMs - 1);
  assert.equal(countOf(1), 1);
  clock.advance(1);
  assert.deepEqual([countOf(0), countOf(1), countOf(2)], [0, 2, 0]);
  watches.close();
  assert.equal(clock.timersWaiting, 0);
  for (const ref of refs) ref.stop();
});
