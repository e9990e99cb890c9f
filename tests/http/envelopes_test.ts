import assert from "node:assert/strict";
import { Ajv2020 } from "ajv/dist/2020.js";
import { openApi } from "../../src/http/routes/mod.ts";
import {
  keptBytesMax,
  lingerMs,
  streamsMax,
  streamsPerUserMax,
} from "../../src/http/streams/envelopes.ts";
import { overlayEventsMax } from "../../src/overlays/subscription.ts";
import type { ThriftField } from "../../mod.ts";
import { reading, type StreamEvent } from "./reading.ts";
import { as, office, RestWorld } from "./rest_world.ts";

const path = "/v1/overlays/office/envelopes";

const everyType: readonly ThriftField[] = [
  { id: 1, type: "string", value: "hello\n\u2028" },
  { id: 2, type: "i64", value: 2n ** 62n },
  { id: 3, type: "double", value: NaN },
  { id: 4, type: "binary", value: Uint8Array.of(255, 0) },
  { id: 5, type: "list<i32>", value: [1, 2] },
  { id: 6, type: "bool", value: true },
];

Deno.test("an envelope from another node is streamed with its fields, as documented", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  await using other = await RestWorld.start({}, world.sim, "10.0.0.2");
  await other.done(
    other.node.overlays.add("office", { ...office, member_name: "other" }),
  );
  const reader = await reading(world, `${path}?types=chat,news`, { as: owner });
  await world.sim.advanceAsync(5_000);
  const id = other.node.overlays.publish("office", "chat", everyType);
  other.node.overlays.publish("office", "unwanted", everyType);
  const [received] = await world.done(reader.events(1));
  const { atMs, ...rest } = JSON.parse(received!.data!);
  assert.deepEqual(rest, {
    type: "chat",
    overlay: "office",
    id,
    fields: [
      { id: 1, type: "string", value: "hello\n\u2028" },
      { id: 2, type: "i64", value: "4611686018427387904" },
      { id: 3, type: "double", value: "NaN" },
      { id: 4, type: "binary", value: "/wA=" },
      { id: 5, type: "list<i32>", value: [1, 2] },
      { id: 6, type: "bool", value: true },
    ],
  });
  assert.equal(received!.event, "chat");
  assert(atMs > 0);
  const schema = openApi().paths["/v1/overlays/{overlay}/envelopes"]!["get"]!
    .responses["200"]!.content!["text/event-stream"]!.schema;
  const ajv = new Ajv2020({ strict: false });
  assert(ajv.validate(schema, JSON.parse(received!.data!)), ajv.errorsText());
  await reader.leave();
});

Deno.test("wildcards bring each event once, and other patterns get a warning", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const reader = await reading(world, `${path}?types=a.x&types=a.*,b/%23`, {
    as: owner,
  });
  assert.match(await world.done(reader.text()) ?? "", /^: warning: .*"b\.\*"/);
  for (const type of ["a.x", "b/x", "a.y"]) publish(world, type, "");
  const events = await world.done(reader.events(2));
  assert.deepEqual(events.map(({ event }) => event), ["a.x", "a.y"]);
  await reader.leave();
});

Deno.test("a reader that reconnects within a minute gets what it missed, and nothing twice", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const first = await reading(world, `${path}?types=a,b`, { as: owner });
  publish(world, "a", "one");
  const [one] = await world.done(first.events(1));
  await first.leave();
  publish(world, "b", "two");
  await world.sim.advanceAsync(lingerMs - 1);
  publish(world, "a", "three");
  // The order of the types doesn't matter.
  const again = await reading(world, `${path}?types=b,a`, {
    as: owner,
    headers: { "last-event-id": one!.id! },
  });
  const received = await world.done(again.events(2));
  assert.deepEqual(received.map(textOf), ["two", "three"]);
  await again.leave();
});

Deno.test("a user's subscriptions without readers make room for new ones", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const open = await reading(world, `${path}?types=a`, { as: owner });
  for (let n = 0; n < 2 * streamsMax; n++) {
    const reader = await reading(world, `${path}?types=t${n}`, { as: owner });
    await reader.leave();
  }
  assert.equal(
    world.node.overlays.subscriptions("office").length,
    streamsPerUserMax,
  );
  publish(world, "a", "one");
  assert.deepEqual((await world.done(open.events(1))).map(textOf), ["one"]);
  await open.leave();
});

Deno.test("events that their publisher has dropped become a gap event", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  await using other = await RestWorld.start({}, world.sim, "10.0.0.2");
  await other.done(
    other.node.overlays.add("office", {
      ...office,
      member_name: "other",
      redelivery_age_max: 10,
    }),
  );
  const reader = await reading(world, `${path}?types=a`, { as: owner });
  await world.sim.advanceAsync(3_000);
  world.sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  publish(other, "a", "lost");
  await world.sim.advanceAsync(30_000);
  world.sim.network.heal();
  await world.sim.advanceAsync(10_000);
  publish(other, "a", '{"n":2}');
  // Comments keep the connection open. Bun reads ahead, and so gets several of them.
  let gap;
  for (let left = 5; left > 0 && !gap?.event; left--) {
    [gap] = await world.done(reader.events(1));
  }
  const [next] = await world.done(reader.events(1));
  assert.deepEqual([gap!.event, gap!.data], ["gap", '{"missed":null}']);
  assert.deepEqual(JSON.parse(next!.data!).event, { type: "a", n: 2 });
  await reader.leave();
});

Deno.test("a burst that overflows the subscription leaves a gap event in its place", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const reader = await reading(world, `${path}?types=a`, { as: owner });
  const received = reader.events(4);
  await world.sim.advanceAsync(1);
  // Only a loop that is still busy with earlier events loses a part of a burst.
  for (const text of ["x", "y"]) publish(world, "a", text);
  await Promise.resolve();
  for (let n = 0; n < overlayEventsMax + 10; n++) publish(world, "a", `${n}`);
  assert.deepEqual(
    (await world.done(received)).map((each) => textOf(each) ?? each.event),
    ["x", "y", "gap", "10"],
  );
  await reader.leave();
});

Deno.test("after a minute without readers the subscription ends, and a returning reader gets a gap event", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const first = await reading(world, `${path}?types=a`, { as: owner });
  publish(world, "a", "one");
  const [one] = await world.done(first.events(1));
  await first.leave();
  await world.sim.advanceAsync(lingerMs + 1);
  assert.deepEqual(world.node.overlays.subscriptions("office"), []);
  publish(world, "a", "two");
  const again = await reading(world, `${path}?types=a`, {
    as: owner,
    headers: { "last-event-id": one!.id! },
  });
  const [gap] = await world.done(again.events(1));
  assert.deepEqual(gap, { event: "gap", data: '{"missed":null}' });
  publish(world, "a", "three");
  const [three] = await world.done(again.events(1));
  assert.equal(textOf(three!), "three");
  await again.leave();
});

Deno.test("when the history is full the oldest envelopes go, and a slow reader learns how many it missed", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const reader = await reading(world, `${path}?types=a`, { as: owner });
  const large = "x".repeat(10_000);
  const count = Math.ceil(keptBytesMax / large.length) + 10;
  for (let i = 0; i < count; i++) publish(world, "a", `${large}${i}`);
  await world.sim.advanceAsync(10);
  const received: StreamEvent[] = [];
  while (!textOf(received.at(-1) ?? {})?.endsWith(`x${count - 1}`)) {
    received.push(...await world.done(reader.events(1)));
  }
  const gaps = received.filter(({ event }) => event === "gap");
  const kept = received.filter(({ event }) => event === "a");
  const missed = gaps.map(({ data }) => JSON.parse(data!).missed);
  assert.equal(missed.length, 1);
  assert.equal(missed[0] + kept.length, count);
  assert(kept.length > 90 && kept.length < 110, String(kept.length));
  await reader.leave();
});

Deno.test("a stream can include members that join and leave, and ends with its overlay", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const types = "member_in,member_out";
  const reader = await reading(world, `${path}?types=${types}`, { as: owner });
  await using other = await RestWorld.start({}, world.sim, "10.0.0.2");
  await other.done(
    other.node.overlays.add("office", { ...office, member_name: "other" }),
  );
  await world.sim.advanceAsync(3_000);
  const [came] = await world.done(reader.events(1));
  const { type, member, fields } = JSON.parse(came!.data!);
  assert.deepEqual([type, member, fields], ["member_in", "other", []]);
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  assert.deepEqual(await world.done(reader.events(1)), []);
});

Deno.test("subscribing needs the overlay's token or the superuser, and valid event types", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  for (const who of [as.reader, as.rest]) {
    const answer = await world.ask("GET", `${path}?types=a`, { as: who });
    assert.equal(answer.status, 403);
  }
  const many = Array.from({ length: 65 }, (_, i) => `t${i}`).join(",");
  const wrong = ["", "?types=", "?types=a,,b", "?types=a%0Adata:x"];
  for (const query of [...wrong, `?types=${many}`]) {
    const { status } = await world.ask("GET", path + query, { as: owner });
    assert.equal(status, 409, query);
  }
  assert.deepEqual(world.node.overlays.subscriptions("office"), []);
});

Deno.test("subscriptions are limited for each token, so that others get some too", async () => {
  await using world = await RestWorld.start();
  const more = { ...office, subscriptions_max: streamsMax };
  const owner = await world.overlay("office", more);
  const readers = [];
  for (let i = 0; i < streamsPerUserMax; i++) {
    readers.push(await reading(world, `${path}?types=t${i}`, { as: owner }));
  }
  const full = await world.ask("GET", `${path}?types=x`, { as: owner });
  assert.equal(full.status, 503);
  assert.match(full.json.detail, /at most 16 for each user or token/);
  const other = await world.overlay("other", {
    ...more,
    port: 7666,
    multicast: { ip: "239.1.2.9" },
  });
  const elsewhere = "/v1/overlays/other/envelopes?types=x";
  readers.push(await reading(world, elsewhere, { as: other }));
  await readers.shift()!.leave();
  await world.sim.advanceAsync(lingerMs + 1);
  readers.push(await reading(world, `${path}?types=x`, { as: owner }));
  for (const reader of readers) await reader.leave();
});

Deno.test("a request that exceeds the overlay's limit of subscriptions leaves none behind", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay("office", {
    ...office,
    subscriptions_max: 2,
  });
  for (let i = 0; i < streamsPerUserMax; i++) {
    const beyond = await world.ask("GET", `${path}?types=x,y,z`, { as: owner });
    assert.equal(beyond.status, 503);
  }
  const reader = await reading(world, `${path}?types=x`, { as: owner });
  await reader.leave();
});

Deno.test("a node that stops ends the streams of envelopes, and leaves no timer behind", async () => {
  const world = await RestWorld.start();
  const owner = await world.overlay();
  const reader = await reading(world, `${path}?types=a`, { as: owner });
  const rest = reader.events(1);
  await world.node.stop();
  assert.deepEqual(await rest, []);
  // Delivers datagrams that are still in the network.
  await world.sim.advanceAsync(1_000);
  assert.equal(world.sim.clock.timersWaiting, 0);
});

function publish({ node }: RestWorld, type: string, text: string): void {
  node.overlays.publish("office", type, [
    { id: 1, type: "string", value: text },
  ]);
}

function textOf({ data }: StreamEvent): string | undefined {
  return data === undefined ? undefined : JSON.parse(data).fields?.[0]?.value;
}
