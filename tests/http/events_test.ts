import assert from "node:assert/strict";
import {
  historyMax,
  readersMax,
  readersPerUserMax,
} from "../../src/http/streams/history.ts";
import { keepAliveMs } from "../../src/inspector/server/event_stream.ts";
import { type Reading, reading, type StreamEvent } from "./reading.ts";
import { as, office, RestWorld, type Sent } from "./rest_world.ts";

Deno.test("events are streamed as they happen, with an id, a type and a value", async () => {
  await using world = await RestWorld.start();
  const reader = await reading(world, "/v1/events", { as: as.reader });
  await world.overlay();
  const [bound] = await reader.events(1);
  assert.equal(bound!.event, "overlay_socket_bound");
  assert.match(bound!.id!, /^[0-9a-f]{8}-\d+$/);
  assert.equal(JSON.parse(bound!.data!).overlay, "office");
  await reader.leave();
});

Deno.test("a reader that reconnects gets what it missed, and nothing twice", async () => {
  await using world = await RestWorld.start();
  const first = await reading(world, "/v1/events", { as: as.reader });
  await world.overlay();
  const before = await first.events(2);
  await first.leave();
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  const lastId = before.at(-1)!.id!;
  const ways: [string, Sent][] = [
    ["/v1/events", { as: as.reader, headers: { "last-event-id": lastId } }],
    [`/v1/events?last_event_id=${lastId}`, { as: as.reader }],
  ];
  for (const [path, sent] of ways) {
    const again = await reading(world, path, sent);
    const events = await again.events(2);
    assert.deepEqual(events.map(({ event }) => event), [
      "overlay_started",
      "overlay_stopped",
    ]);
    await again.leave();
  }
});

Deno.test("an unknown id gets the whole history, after a gap event if it is from an earlier start", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  for (const lastId of ["00000000-3", "x", "", "99999999999999999999-1", "-"]) {
    const reader = await reading(world, "/v1/events", {
      as: as.reader,
      headers: { "last-event-id": lastId },
    });
    if (lastId === "00000000-3") {
      const [gap] = await reader.events(1);
      assert.deepEqual(gap, { event: "gap", data: '{"missed":null}' });
    }
    const [first] = await reader.events(1);
    assert(first!.id!.endsWith("-1"), `${lastId}: ${first!.id}`);
    await reader.leave();
  }
});

/** Connects as an `EventSource` does. */
function eventSource(world: RestWorld, lastId?: string): Promise<Reading> {
  return reading(world, "/v1/events?types=overlay_started,overlay_stopped", {
    as: as.reader,
    headers: {
      accept: "text/event-stream",
      ...lastId && { "last-event-id": lastId },
    },
  });
}

Deno.test("an EventSource that reconnects before its first event misses nothing", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const first = await eventSource(world);
  const [start] = await world.done(first.events(1));
  assert.deepEqual(Object.keys(start!), ["id"]);
  await first.leave();
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  const again = await eventSource(world, start!.id);
  const [missed] = await world.done(again.events(1));
  assert.equal(missed!.event, "overlay_stopped");
  await again.leave();
});

Deno.test("an EventSource that reaches another node before its first event gets a gap, but no old events", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const reader = await eventSource(world, "00000000-0-start");
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  const [gap, start, next] = await world.done(reader.events(3));
  assert.deepEqual(gap, { event: "gap", data: '{"missed":null}' });
  assert.deepEqual(Object.keys(start!), ["id"]);
  assert.equal(next!.event, "overlay_stopped");
  await reader.leave();
});

Deno.test("a HEAD request opens no stream", async () => {
  await using world = await RestWorld.start();
  for (let i = 0; i <= readersMax; i++) {
    const { status } = await world.ask("HEAD", "/v1/events", { as: as.reader });
    assert.equal(status, 200);
  }
  const reader = await reading(world, "/v1/events", { as: as.reader });
  await reader.leave();
});

Deno.test("a reader that was away too long learns how many events it missed", async () => {
  await using world = await RestWorld.start();
  const before = await reading(world, "/v1/events?last_event_id=x", {
    as: as.reader,
  });
  const [first] = await before.events(1);
  await before.leave();
  await flood(world, historyMax + 100);
  const reader = await reading(world, "/v1/events", {
    as: as.reader,
    headers: { "last-event-id": first!.id! },
  });
  const [gap, next] = await reader.events(2);
  assert.equal(gap!.event, "gap");
  const missed = JSON.parse(gap!.data!).missed;
  assert(missed > 0);
  const number = ({ id }: StreamEvent) => Number(id!.split("-")[1]);
  assert.equal(number(next!), number(first!) + missed + 1);
  await reader.leave();
});

Deno.test("a slow reader delays nobody, and learns of its gap", async () => {
  await using world = await RestWorld.start();
  const slow = await reading(world, "/v1/events", { as: as.reader });
  await flood(world, 3 * historyMax);
  const quick = await reading(world, "/v1/events", { as: as.reader });
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  assert.equal((await quick.events(1))[0]!.event, "overlay_stopped");
  const received = await slow.events(3);
  assert(received.some(({ event }) => event === "gap"));
  await slow.leave();
  await quick.leave();
});

Deno.test("events can be filtered by type and overlay", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const own = await reading(world, "/v1/overlays/office/events", { as: owner });
  const stops = await reading(
    world,
    "/v1/events?types=node_stopped&types=node_started,overlay_stopped",
    { as: as.reader },
  );
  await world.overlay("other", {
    ...office,
    port: 7666,
    multicast: { ip: "239.1.2.5" },
  });
  await world.ask("DELETE", "/overlays/other", { as: as.root });
  await world.ask("PUT", "/overlays/office/quarantine_after", {
    as: owner,
    body: "9",
  });
  const [first] = await own.events(1);
  assert.equal(first!.event, "overlay_reconfigured");
  assert.equal((await stops.events(1))[0]!.event, "overlay_stopped");
  await own.leave();
  await stops.leave();
});

Deno.test("an idle stream sends comments to keep the connection open", async () => {
  await using world = await RestWorld.start();
  const reader = await reading(world, "/v1/events", { as: as.reader });
  const text = reader.text();
  await world.sim.advanceAsync(keepAliveMs);
  assert.equal(await text, ": alive\n\n");
  await reader.leave();
});

Deno.test("events that a stream leaves out don't delay its comments", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const path = "/v1/events?types=node_down";
  const reader = await reading(world, path, { as: as.reader });
  let text: string | undefined;
  const read = reader.text().then((it) => text = it);
  for (const quarantine_after of [11, 12, 13, 14]) {
    await world.sim.advanceAsync(keepAliveMs / 3);
    const settings = { ...office, quarantine_after };
    await world.node.overlays.reconfigure("office", settings);
  }
  const seen = text;
  await reader.leave();
  await read;
  assert.equal(seen, ": alive\n\n");
});

Deno.test("streams are limited for each token, and the error says the limit", async () => {
  await using world = await RestWorld.start();
  const owner = await world.overlay();
  const path = "/v1/overlays/office/events";
  const streams = [];
  for (let i = 0; i < readersPerUserMax; i++) {
    streams.push(await reading(world, path, { as: owner }));
  }
  const refused = await world.ask("GET", path, { as: owner });
  assert.equal(refused.status, 503);
  assert.match(refused.json.detail, /at most 128 for each user or token/);
  assert.equal(refused.headers.get("retry-after"), "10");
  await streams.pop()!.leave();
  streams.push(await reading(world, path, { as: owner }));
  for (const who of [as.reader, as.rest, as.root]) {
    streams.push(await reading(world, "/v1/events", { as: who }));
  }
  for (const stream of streams) await stream.leave();
});

Deno.test("when all streams are in use, only the user with the most loses one to another user", async () => {
  await using world = await RestWorld.start();
  const open = (who: Sent["as"]) => reading(world, "/v1/events", { as: who! });
  const ofReader = [], ofRest = [];
  while (ofReader.length < readersPerUserMax) {
    ofReader.push(await open(as.reader));
    ofRest.push(await open(as.rest));
  }
  const ofRoot = await open(as.root);
  assert.deepEqual(await ofReader[0]!.events(1), [], "it has ended");
  const refused = await world.ask("GET", "/v1/events", { as: as.reader });
  assert.equal(refused.status, 503);
  await world.overlay();
  for (const stream of [...ofReader.slice(1), ...ofRest, ofRoot]) {
    assert.equal((await stream.events(1)).length, 1);
    await stream.leave();
  }
});

Deno.test("streams of a stopping node end with the event node_stopped", async () => {
  const world = await RestWorld.start();
  const reader = await reading(world, "/v1/events", { as: as.reader });
  const events = reader.events(100);
  await world.node.stop();
  assert.equal((await events).at(-1)!.event, "node_stopped");
});

/** Causes many events. */
async function flood(world: RestWorld, count: number): Promise<void> {
  await world.overlay();
  for (let i = 0; i < count; i++) {
    await world.node.overlays.reconfigure("office", {
      ...office,
      quarantine_after: 10 + i % 50,
    });
  }
}

Deno.test("the streams of an overlay's token end with the overlay, and others continue", async () => {
  await using world = await RestWorld.start();
  const owner = { as: await world.overlay() };
  const path =
    "/v1/overlays/office/events?types=overlay_started,overlay_stopped";
  // It is read only after the next overlay has started.
  const slow = await world.done(world.send("GET", path, owner));
  const envelopes = await reading(
    world,
    "/v1/overlays/office/envelopes?types=a",
    owner,
  );
  const other = await reading(world, path, { as: as.reader });
  // Other events of the overlay end no stream.
  await world.ask("PUT", "/overlays/office/quarantine_after", {
    ...owner,
    body: "9",
  });
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  await world.overlay();
  const text = await world.done(slow.text());
  assert.deepEqual(text.match(/^event: .*/gm), ["event: overlay_stopped"]);
  assert.deepEqual(await envelopes.events(1), []);
  assert.equal((await other.events(2))[1]?.event, "overlay_started");
  await other.leave();
});
