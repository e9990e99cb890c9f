// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Strangers } from "../../../src/keyed/saved/strangers.ts";
import { VirtualClock } from "../../../src/sim/clock.ts";

Deno.test("a host without a lease in this store is reported once, after 5 s, however often leases change", () => {
  const clock = new VirtualClock(), warned: string[] = [];
  const store: any = {
    node: "a",
    lease: { isHeld: true, others: [{ node: "b" }] },
    access: { health: { isFailing: false } },
    savers: () => ["a", "b", "c"],
  };
  const strangers = new Strangers(
    {
      store,
      clock,
      copies: { type: { name: "room" } },
      publish: ({ message }: any) => warned.push(message[0]),
    } as any,
  );
  const counts = [3_000, 3_000, 6_000].map((ms) => {
    strangers.review();
    clock.advance(ms);
    return warned.length;
  });
  assert.deepEqual([counts, warned], [[0, 1, 1], ["c"]]);
});
