import assert from "node:assert/strict";
import * as fc from "fast-check";
import { MessageBatch } from "../../../src/ports/distribution/message_batch.ts";

// A receiver fails all of a frame that is too large.
Deno.test("messages keep their order, and a frame above the lowest frame_bytes_max has only one", async () => {
  const chars = fc.oneof(fc.nat(100), fc.nat(9_000), fc.nat(30_000));
  await fc.assert(fc.property(fc.array(chars), fc.boolean(), (sizes, isTls) => {
    const received: string[] = [];
    const batch = new MessageBatch((frame) => {
      const messages = JSON.parse(new TextDecoder().decode(frame.subarray(5)));
      if (frame.length > 65_536) assert.equal(messages.length, 1);
      received.push(...messages);
    }, isTls);
    const sent = sizes.map((size) => "€".repeat(size));
    for (const text of sent) batch.post(JSON.stringify(text));
    batch.flush();
    assert.deepEqual(received, sent);
  }));
});
