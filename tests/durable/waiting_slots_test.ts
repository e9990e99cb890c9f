import assert from "node:assert/strict";
import { Slots } from "../../src/durable/caller/slots.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

Deno.test("slots predict a wait only if many deliveries wait and their pace is known", async () => {
  const clock = new VirtualClock(), slots = new Slots(clock, 2);
  for (let n = 0; n < 5; n++) slots.take("sender");
  await clock.advanceAsync(2_000);
  assert.equal(slots.waitMs, 0, "no waiting delivery has begun");
  slots.free();
  await clock.advanceAsync(2_000);
  assert.equal(slots.waitMs, 4_000, "two wait, and one began in 2 s");
  slots.free();
  assert.equal(slots.waitMs, 0, "only one waits");
});
