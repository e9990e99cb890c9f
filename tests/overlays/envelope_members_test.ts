/**
 * Slow and absent subscribers that read only envelopes, as gossiperl's programs do.
 *
 * @module
 */
import assert from "node:assert/strict";
import { defineOverlay } from "../../mod.ts";
import { Redelivery } from "../../src/protocol/overlay/redelivery.ts";
import type { OverlayState } from "../../src/protocol/overlay/state.ts";
import { Secret } from "../../src/wire/secret.ts";
import { codecOf } from "../support/overlay_client_sim.ts";
import { cbc, key, multicast, secret, Worlds } from "./worlds.ts";

const office = defineOverlay("office");
const megabyte = new Uint8Array(1_024 * 1_024);

/** Makes the node `older` subscribe to `row`. It then stays silent. */
async function subscribeOlder({ sim }: Worlds) {
  const host = sim.host("10.0.0.9");
  const socket = host.udp.open(
    {
      address: "0.0.0.0",
      port: 6666,
      shared: true,
      broadcast: false,
      receiveBytesMax: 2_000,
    },
    { bound() {}, datagram() {}, failed() {} },
  );
  const name = "older", heartbeat = 1, sender = { name, heartbeat };
  const row = { eventType: "row", memberName: name, origin: name, heartbeat };
  const digests = [
    {
      type: "digest",
      ...sender,
      port: 6666,
      id: "d",
      secret: new Secret(secret),
    },
    {
      type: "digestSubscriptions",
      ...sender,
      replyId: "d",
      subscriptions: [row],
    },
  ] as const;
  for (const digest of digests) {
    const bytes = codecOf(host, key).seal({ type: "digest", id: "e", digest });
    socket.send(bytes, { address: "239.1.2.3", port: 6666 });
  }
  await sim.advanceAsync(300);
  socket.close();
}

/** Fills the room of the sender `till` with envelopes for `older`, and returns their ids. */
function fill(redelivery: Redelivery, nowMs: number): string[] {
  const ids: string[] = [];
  for (let size = megabyte.length; size >= 1;) {
    const id = String(ids.length);
    const envelope = {
      id,
      payloadType: "row",
      bytes: megabyte.subarray(0, size),
    };
    if (redelivery.await(envelope, ["older"], nowMs, "till")) ids.push(id);
    else size /= 2;
  }
  return ids;
}

Deno.test("a flush names an older member in quarantine without waiting for it", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast(cbc));
  await subscribeOlder(world);
  await world.sim.advanceAsync(25_000);
  const bus = office.via(node);
  let silent: readonly string[] | undefined;
  bus.publish({ type: "row" });
  bus.flush().then((names) => silent = names);
  await world.sim.advanceAsync(5);
  assert.deepEqual(silent, ["older"]);
});

Deno.test("a client keeps its events while its node has no room for their envelopes", async () => {
  await using world = new Worlds();
  const { node, events } = await world.node("10.0.0.1", multicast(cbc));
  const bus = office.via(await world.client("10.0.0.1", "till"));
  await subscribeOlder(world);
  const { redelivery }: OverlayState =
    node.root.system.get("overlays/office/subscriptions").getSnapshot().context
      .state;
  const ids = fill(redelivery, world.sim.clock.nowMs());
  const published = Array.from(
    { length: 100 },
    () => bus.publish({ type: "row" }),
  );
  await world.sim.advanceAsync(200);
  assert(!redelivery.has(published.at(-1)!));
  for (const id of ids) redelivery.settle(id, "older");
  await world.sim.advanceAsync(200);
  assert(published.every((id) => redelivery.has(id)));
  assert(!events.some(({ type }) => type === "digest_dropped"));
});

Deno.test("envelopes that nobody acknowledges hold a stream back for 5 s", () => {
  const redelivery = new Redelivery({
    everyMs: 5_000,
    attemptsMax: 0,
    ageMsMax: 0,
  });
  fill(redelivery, 0);
  const envelope = { id: "last", payloadType: "row", bytes: megabyte };
  redelivery.keep(envelope, ["older"], 0, "till");
  assert(!redelivery.makeRoom("till", 4_999));
  assert(redelivery.makeRoom("another", 4_999));
  assert(redelivery.makeRoom("till", 5_000));
  assert.equal(redelivery.takeDropped()[0]?.reason, "queue_full");
});
