import assert from "node:assert/strict";
import * as fc from "fast-check";
import { foldsOf } from "../../../src/inspector/page/recent/folds.ts";

type Found = Parameters<typeof foldsOf>[0][number];

function eventsOf(given: readonly Partial<Found>[]): Found[] {
  const usual = {
    node: "a",
    atMs: 0,
    actor: "parcel/p-1",
    type: "label",
    payload: "",
    outcome: "ignored",
  };
  return given.map((one, number) => ({ ...usual, number, ...one }));
}

function folded(given: readonly Partial<Found>[], text = ""): string {
  return foldsOf(eventsOf(given), text).map((fold) =>
    fold.map(({ number }) => number).join("")
  ).join(" ");
}

Deno.test("a broadcast folds, except for the actor that was searched for", () => {
  const labels = [10, 1, 11, 12].map((n) => ({ actor: `parcel/p-${n}` }));
  assert.equal(folded(labels), "0123");
  assert.equal(folded(labels, "p-1"), "023 1");
  assert.equal(
    folded(labels.map((one) => ({ ...one, payload: one.actor }))),
    "0 1 2 3",
  );
});

Deno.test("an actor's repeats fold until it gets another event, or a pause follows", () => {
  assert.equal(folded([{}, { actor: "board", type: "tick" }, {}, {}]), "023 1");
  assert.equal(folded([{}, {}, { type: "scan" }, {}, {}]), "0 1 2 3 4");
  assert.equal(folded([{}, {}, {}, { atMs: 60_000 }]), "012 3");
});

Deno.test("the event with the id that was searched for stays apart from repeats", () => {
  const labels = [10, 1, 11, 12].map((n) => ({ payload: `{"id":"p-${n}"}` }));
  assert.equal(folded(labels, "p-1"), "023 1");
});

Deno.test("folds have each event once, keep the order, and never mix results", async () => {
  const event = fc.record({
    actor: fc.constantFrom("a", "b", "c", "d"),
    payload: fc.constantFrom("1", "2"),
    outcome: fc.constantFrom("handled", "ignored"),
  });
  const byNumber = (a: Found, b: Found): number => a.number - b.number;
  await fc.assert(
    fc.property(fc.array(event, { maxLength: 30, size: "max" }), (given) => {
      const events = eventsOf(given), folds = foldsOf(events, "a");
      assert.deepEqual(folds.flat().sort(byNumber), events);
      const firsts = folds.map(([first]) => first!);
      assert.deepEqual(firsts, firsts.toSorted(byNumber));
      for (const fold of folds) {
        assert.equal(new Set(fold.map(({ outcome }) => outcome)).size, 1);
      }
    }),
  );
});

Deno.test("a listener's rows fold only together with their received", () => {
  const received = { actor: "overlay town", outcome: "received" };
  const answer = {
    actor: "overlay town",
    type: "answer",
    outcome: "published",
  };
  const thrice = (...rows: Partial<Found>[]) =>
    ["1", "2", "3"].flatMap((payload) =>
      rows.map((it) => ({ ...it, payload }))
    );
  assert.equal(folded(thrice(received, {}, answer)), "0 1 2 3 4 5 6 7 8");
  assert.equal(folded(thrice(received, {})), "024 135");
  // Nobody has listened to the last event, which a fold would hide.
  assert.equal(folded([...thrice(received, {}), received]), "0 1 2 3 4 5 6");
});

Deno.test("sends fold by recipient, and don't interrupt their sender's repeats", () => {
  const [a, b] = ["a", "b"].map((to) => ({ outcome: "sent", to }));
  assert.equal(folded([{}, a!, {}, a!, {}, a!, b!]), "024 135 6");
});
