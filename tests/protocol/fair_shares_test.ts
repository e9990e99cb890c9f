import assert from "node:assert/strict";
import { FairShares } from "../../src/protocol/general/fair_shares.ts";

Deno.test("busy users get equal shares, and leave as much for the next one", () => {
  const it = new FairShares(1_200);
  const fill = (...users: readonly string[]) => {
    const taken = users.map(() => 0);
    for (let round = 0; round < 1_200; round++) {
      users.forEach((user, at) => taken[at]! += it.take(user, 1) ? 1 : 0);
    }
    return taken;
  };
  assert.deepEqual(fill("a"), [600]);
  it.release("a", 600);
  assert.deepEqual(fill("a", "b"), [400, 400]);
  assert.deepEqual(fill("c"), [200]);
  it.release("a", 400);
  assert.equal(it.take("d", 601), false);
  assert.equal(it.take("d", 600), true);
});
