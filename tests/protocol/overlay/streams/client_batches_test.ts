import assert from "node:assert/strict";
import { Sender } from "../../../../src/protocol/overlay/streams/sender.ts";
import { ClientBatches } from "../../../../src/protocol/overlay/streams/silent_members.ts";

Deno.test("a recipient that is only busy with a neighbour's events doesn't count as silent", () => {
  const sender = new Sender({
    session: () => 1,
    isMulticast: () => false,
    frameBytesMax: () => 1_000,
    send() {},
    dropped() {},
  });
  const stream = sender.open(2), batches = new ClientBatches();
  const publish = (id: string) => {
    sender.add({ id, payloadType: "picture", payload: new Uint8Array(1) }, [
      stream,
    ], 0);
    sender.run(0);
  };
  publish("the neighbour's");
  batches.release(sender.busy, sender.latestBatch, 0);
  publish("the client's");
  batches.given(stream, sender.latestBatch);
  assert.equal(batches.areKeptBy(stream), true);
  assert.equal(batches.areOverdue(stream, 0), false);
});
