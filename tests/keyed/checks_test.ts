/**
 * When a host checks whether the states of its keys could move.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { keysOf, OneHost } from "./one_host.ts";
import { add, Nodes } from "./rooms.ts";

const ofB = keysOf("b")[0]!;

const keep = (a: OneHost, id: string, value: unknown) =>
  (a.host.admit(id) as any).ref.send({ type: "keep", value });

const spoil = (a: OneHost, id: string) => keep(a, id, () => {});

/** Lets time pass, and returns the keys that have been warned of. */
function warnedAfter(a: OneHost, ms: number): string[] {
  a.clock.advance(ms);
  return a.published.filter(({ type }) => type === "state_warning")
    .map(({ actor }) => actor);
}

Deno.test("a state is checked a second after its change, whatever the host does meanwhile", () => {
  const a = new OneHost();
  spoil(a, "room/spoilt");
  for (const key of "123") {
    assert.deepEqual(warnedAfter(a, 300), []);
    a.call(`room/${key}`);
    a.host.retell();
  }
  assert.deepEqual(warnedAfter(a, 150), ["room/spoilt"]);
});

Deno.test("the next check waits the longer, the larger the last state was", () => {
  for (const [chars, pauseMs] of [[500_000, 5_000], [2 ** 25, 60_000]]) {
    const a = new OneHost();
    keep(a, "room/large", "x".repeat(chars! + 1));
    spoil(a, "room/spoilt");
    assert.ok(!warnedAfter(a, 900 + pauseMs!).includes("room/spoilt"));
    assert.ok(warnedAfter(a, 200).includes("room/spoilt"));
  }
});

Deno.test("a key isn't checked while it is offered, but again once it has been refused", () => {
  const a = new OneHost();
  a.call(ofB);
  const offer = a.join();
  assert.deepEqual(warnedAfter(a, 1_500), []);
  offer.answer({ accepted: [], unfit: [[ofB, "no"]] });
  a.next(100);
  a.published.length = 0;
  spoil(a, ofB);
  assert.deepEqual(warnedAfter(a, 1_100), [ofB]);
});

Deno.test("a check in the same task as an ask doesn't make the key owe a reply", async () => {
  await using all = new Nodes();
  const keeps = createMachine({
    on: { add: { actions: assign({ last: ({ event }) => event }) } },
  });
  const asked = (await all.host(keeps, {}, {})).actor("room", "1").ask(add);
  all.sim.clock.advance(1_100);
  assert.equal((await all.settle<any>(asked)).status, "active");
});
