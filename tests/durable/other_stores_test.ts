/**
 * The check of `enqueue` for hosts with another store, with a lookup that the test ends by hand.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { OtherStores } from "../../src/durable/other_stores.ts";
import { VirtualClock } from "rookery/sim";

function setUp() {
  const state = { isShared: false, takers: ["books@a"], reads: 0 };
  const leases = Promise.withResolvers<{ about: string }[]>();
  const links = {
    takersOf: () => state.takers,
    hostsOf: () => state.takers,
    confirmLeases: () => Promise.resolve(true),
  };
  const renewLease = () => (state.reads++, leases.promise);
  const replica = {
    host: { types: new Map() },
    lease: { isShared: () => state.isShared },
    access: { store: { renewLease } },
  };
  const clock = new VirtualClock(),
    stores = new OtherStores(links as never, clock);
  const has = (isInTransaction = false) =>
    stores.has("ledger", replica as never, isInTransaction);
  return { state, clock, has, answer: leases.resolve };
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
  // The first refusal reads them again, once the hosts have confirmed theirs.
  assert.deepEqual([await has(), await has(), state.reads], [true, true, 3]);
});

Deno.test("only an enqueue in a transaction gives up on slow leases", async () => {
  const { clock, has, answer } = setUp();
  const outside = has(), within = has(true);
  await clock.advanceAsync(2_000);
  assert.equal(await within, false);
  answer([]);
  assert.equal(await outside, true);
});
