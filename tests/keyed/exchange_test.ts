import assert from "node:assert/strict";
import { RETRY_MS } from "../../src/keyed/exchange.ts";
import { keysOf, OneHost, parcelOf } from "./one_host.ts";

const ofA = keysOf("a")[0]!, ofB = keysOf("b")[0]!;

const holding = (...added: string[]) => ({
  listing: { isFirst: true, added, removed: [] },
});

Deno.test("a host sends a parcel once, and nothing more until that is answered", () => {
  const a = new OneHost();
  a.call(ofB);
  const first = a.join();
  assert.deepEqual(first.parcels.map(({ id }) => id), [ofB]);
  assert.deepEqual(a.next(1_000), []);
  first.answer({ accepted: [ofB], unfit: [] });
  assert.deepEqual(a.next().map(({ listing }) => listing.removed), [[ofB]]);
  assert.equal(a.host.copies.size, 0);
});

Deno.test("a host lists a key once, however often the directory changes", () => {
  const a = new OneHost();
  a.call(ofB, "work");
  const first = a.join();
  assert.deepEqual(first.listing.added, [ofB]);
  first.answer({ accepted: [], unfit: [] });
  a.see("bc");
  a.see("b");
  assert.deepEqual(a.next(100), []);
});

Deno.test("a host whose message wasn't understood pauses, and then lists all keys again", () => {
  const a = new OneHost();
  a.call(ofB, "work");
  a.join().answer(null);
  assert.deepEqual(a.next(RETRY_MS - 1), []);
  assert.deepEqual([a.next(RETRY_MS)[0]?.listing], [holding(ofB).listing]);
});

Deno.test("a host with a new pid lists all keys again", () => {
  const a = new OneHost();
  a.call(ofB, "work");
  a.join().answer({ accepted: [], unfit: [] });
  a.changePid();
  assert.deepEqual([a.next()[0]?.listing], [holding(ofB).listing]);
});

Deno.test("a host that stops doesn't wait for one that has gone", () => {
  const a = new OneHost();
  a.join().answer({ accepted: [], unfit: [] });
  a.see("");
  a.host.withdraw();
  assert.deepEqual(a.next(), []);
  assert.equal(a.host.isDone, true);
});

Deno.test("a host takes no parcel from a stranger, or for a key that isn't its own", () => {
  const a = new OneHost(), parcels = [parcelOf(ofA), parcelOf(ofB)];
  assert.equal(a.hear("b", { parcels }), null);
  a.see("b");
  assert.equal(a.hear("b", { parcels, from: "an earlier run of b" }), null);
  assert.equal(a.host.copies.size, 0);
  assert.deepEqual(a.hear("b", { parcels }), { accepted: [ofA], unfit: [] });
  assert.deepEqual([...a.host.copies.values()].map(({ id }) => id), [ofA]);
});

Deno.test("a key that is offered neither starts nor arrives here until the offer is answered", () => {
  const a = new OneHost();
  a.call(ofB);
  const offer = a.join();
  // The key belongs to a again, but b may have taken it.
  a.see("b", "b");
  assert.deepEqual(a.hear("b", { parcels: offer.parcels }), {
    accepted: [],
    unfit: [],
  });
  a.next(100);
  assert.deepEqual(a.host.admit(ofB), { code: "noproc", holder: undefined });
  offer.answer({ accepted: [], unfit: [] });
  a.next(100);
  assert.equal(a.call(ofB).getSnapshot().context.n, 2);
  assert.deepEqual(a.lost, []);
});

Deno.test("a refused parcel keeps its unsent events, and one without an answer drops them", () => {
  const a = new OneHost();
  a.call(ofB);
  a.holdEvent(ofB, "hello");
  const first = a.join();
  first.answer({ accepted: [], unfit: [] });
  const second = a.next(100)[0]!;
  assert.deepEqual(first.parcels[0]!.unsent, [["hall/1", "hello", "hello"]]);
  assert.deepEqual([second.parcels, a.dropped], [first.parcels, []]);
  second.fail("noconnection");
  const { unsent, isSure } = a.next(100)[0]!.parcels[0]!;
  assert.deepEqual([unsent, isSure], [[], false]);
  assert.deepEqual([a.dropped, a.posted], [["hello noconnection"], []]);
});

Deno.test("a host asks for at most 100 keys at once", () => {
  const a = new OneHost(), ids = keysOf("a", 101);
  a.join().answer({ accepted: [], unfit: [] });
  a.hear("b", holding(...ids));
  for (const id of ids) {
    assert.deepEqual(a.host.admit(id), { code: "noproc", holder: "b" });
  }
  assert.deepEqual(a.next()[0]!.wanted, ids.slice(0, 100));
});
