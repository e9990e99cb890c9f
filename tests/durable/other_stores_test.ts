/**
 * The check of `enqueue` for hosts with another store, with a lookup that the test ends by hand.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { OtherStores } from "../../src/durable/other_stores.ts";
import { realClock } from "../../src/ports/clock.ts";

function setUp() {
  const state = { isShared: false, takers: ["books@a"], reads: 0 };
  const leases = Promise.withResolvers<{ about: string }[]>();
  const links = { takersOf: () => state.takers, hostsOf: () => state.takers };
  const renewLease = () => (state.reads++, leases.promise);
  const replica = {
    host: { types: new Map() },
    lease: { isShared: () => state.isShared },
    access: { store: { renewLease } },
  };
  const stores = new OtherStores(links as never, realClock);
  const has = () => stores.has("ledger", replica as never, false);
  return { state, has, answer: leases.resolve };
}

Deno.test("a later enqueue doesn't overtake one that waits for the leases", async () => {
  const { state, has, answer } = setUp(), order: number[] = [];
  const first = has().then(() => order.push(1));
  state.isShared = true;
  const second = has().then(() => order.push(2));
  await nextTurn();
  answer([{ about: '{"node":"books@a","types":[]}' }]);
  await Promise.all([first, second]);
  assert.deepEqual([order, state.reads], [[1, 2], 1]);
});

Deno.test("an enqueue that only waits for its turn isn't refused", async () => {
  const { state, has, answer } = setUp(), first = has();
  state.isShared = true;
  const second = has();
  answer([]);
  assert.deepEqual([await first, await second], [true, false]);
});

Deno.test("the leases are read only for a type whose connected hosts aren't known to share the store", async () => {
  const { state, has, answer } = setUp();
  answer([]);
  state.isShared = true;
  assert.equal(await has(), false);
  Object.assign(state, { isShared: false, takers: [] });
  assert.deepEqual([await has(), state.reads], [false, 0]);
  state.takers = ["books@a"];
  assert.deepEqual([await has(), await has(), state.reads], [true, true, 2]);
});
