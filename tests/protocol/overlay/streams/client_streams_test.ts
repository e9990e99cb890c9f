import assert from "node:assert/strict";
import { resolveClientSettings } from "../../../../src/protocol/overlay/client_settings.ts";
import { Seen } from "../../../../src/protocol/overlay/seen.ts";
import { ClientStreams } from "../../../../src/protocol/overlay/streams/mod.ts";
import type {
  DataFrame,
  Frame,
} from "../../../../src/wire/gossiperl/frames.ts";
import { brokenInvariants } from "../../../support/stream_invariants.ts";
import { ack, data, eventOf, sync, us } from "./frames.ts";

/** A client that follows the node 1. */
function following() {
  let session = us;
  const client = new ClientStreams({
    settings: resolveClientSettings({
      port: 6667,
      member_name: "door",
      secret: "s",
      symmetric_key: "k",
    }),
    ambient: {
      nowMs: () => 0,
      random: () => session++ / 2 ** 32,
      uuid: () => "uuid",
    },
    seen: new Seen(),
  });
  client.follow(1, 0);
  function run(nowMs = 0): Frame[] {
    const frames: Frame[] = [];
    client.run(nowMs);
    assert.deepEqual(brokenInvariants(client), []);
    client.output.takeDatagrams((_, sendings) => {
      frames.push(...sendings.flatMap(({ value }) => value.trailer!.frames));
    });
    return frames;
  }
  const kinds = (nowMs = 0) => run(nowMs).map(({ kind }) => kind);
  const outcomes = () => client.output.takeOutcomes(9).map(({ type }) => type);
  return { client, run, kinds, outcomes };
}

Deno.test("a client keeps an event until its node releases it", () => {
  const { client, kinds } = following();
  client.publish(eventOf("e"), 0);
  assert.deepEqual(kinds(), ["data"]);
  client.receive(ack(1, us, { kept: 0 }), 0);
  assert.deepEqual(client.sender.pending().length, 1);
  client.receive(ack(1, us), 0);
  assert.deepEqual(client.sender.pending().length, 0);
});

Deno.test("a client that ends doesn't report an event that its node has", () => {
  const { client, run, outcomes } = following();
  client.publish(eventOf("e"), 0);
  run();
  client.receive(ack(1, us, { kept: 0 }), 0);
  client.end(0);
  assert.deepEqual(outcomes(), []);
});

Deno.test("a client refuses events beyond 16 MiB", () => {
  const { client } = following();
  const event = eventOf("e", 2 ** 20);
  const accepted = Array.from({ length: 18 }, () => client.publish(event, 0));
  assert.deepEqual(accepted.indexOf(false), 17);
});

Deno.test("a client acknowledges each copy of an event, and delivers one", () => {
  const { client, kinds, outcomes } = following();
  for (const from of [1, 2]) client.receive(data(from, [us]), 0);
  assert.deepEqual([kinds(), outcomes()], [["ack", "ack"], ["routed"]]);
});

Deno.test("a client announces a change once, and again on request", () => {
  const { client, kinds } = following();
  client.setSubscribed("t", true);
  assert.deepEqual([kinds(), kinds()], [["page"], []]);
  client.receive(sync(0), 0);
  assert.deepEqual(kinds(), ["page"]);
});

Deno.test("after its node's restart, a client waits for the others, and repeats its events in a new session", () => {
  const { client, run } = following();
  client.publish(eventOf("e"), 0);
  run();
  client.follow(2, 0);
  assert.deepEqual(run(2_099), []);
  const [frame] = run(2_100) as DataFrame[];
  assert.deepEqual([frame!.from, frame!.recipients[0]!.to], [us + 1, 2]);
});

Deno.test("a client's gap survives its node's restart", () => {
  const { client, run } = following();
  client.publish(eventOf("e"), 0);
  client.sender.expire(0, "expired", 0);
  client.follow(2, 0);
  assert.deepEqual((run(2_100)[0] as DataFrame).segment!.batchBytes, 0);
});
