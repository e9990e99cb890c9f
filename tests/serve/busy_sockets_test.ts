import assert from "node:assert/strict";
import { Observation } from "../../src/processes/typed/observation.ts";
import { freeze, sealed } from "../../src/serve/json.ts";
import { changeTo } from "../../src/serve/views.ts";
import { room } from "./room.ts";
import { player } from "./socket_player.ts";

Deno.test("a send is confirmed at once in a quiet room, and with the next update in a busy one", async () => {
  await using world = await room({ socket: true });
  const ann = await player(world, "ann");
  await world.pass(1_000);
  const confirmations = () =>
    ann.got.splice(0).filter((message) => message.at(-2) === 2);
  ann.got.length = 0;
  ann.move(0);
  await world.pass(1);
  assert.deepEqual(confirmations(), [[2, 0]]);
  world.own.send({ type: "move" });
  await world.pass(1);
  ann.got.length = 0;
  ann.move(1);
  await world.pass(20);
  assert.deepEqual(ann.got, []);
  await world.pass(30);
  assert.deepEqual(ann.got, [[1, [0, 1, { moves: 3 }], 2, 1]]);
});

Deno.test("sockets that have opened at nearly the same time get their pings together", async () => {
  await using world = await room({ socket: true });
  await world.pass(1_000 - world.clock.nowMs() % 1_000);
  const ann = await player(world, "ann"), bob = await player(world, "bob");
  await world.pass(11_000);
  assert.equal(ann.pingedAtMs.length, 2);
  assert.deepEqual(ann.pingedAtMs, bob.pingedAtMs);
});

Deno.test("viewers share a view and its patch only if theirs have the same parts", () => {
  const context = { notes: { a: 1 } }, { notes } = context, own = { n: 1 };
  freeze(context);
  const seen = new Observation({ status: "active" }, 1), before = { notes: {} };
  const shown = (fields: object) => ({ ...fields, possibleEvents: ["move"] });
  const first = changeTo(seen, shown({ notes }), before);
  assert.equal(changeTo(seen, shown({ notes }), before), first);
  const late = changeTo(seen, shown({ notes }), shown({ notes: { a: 0 } }));
  assert.deepEqual(
    [late.view === first.view, late.patch],
    [true, '{"notes":{"a":1}}'],
  );
  for (
    const each of [
      shown({ notes, me: "ann" }),
      shown({ notes, me: "bob" }),
      shown({ me: "bob", notes }),
      { ...shown({ me: "bob", notes }), more: 1 },
      shown({ me: "bob", notes }),
      { me: "bob", notes, possibleEvents: [] },
      shown({ own }),
      shown({ own }),
    ]
  ) {
    own.n++;
    assert.equal(
      JSON.stringify(changeTo(seen, each, before).view),
      JSON.stringify(each),
    );
  }
});

Deno.test("a part with an instance stays unsealed, although the state before has it too", () => {
  const at = new URL("http://localhost"), before = { game: { at, round: 1 } };
  const after = { game: { at, round: 2 } };
  freeze(before);
  assert.deepEqual(
    [freeze(after, before), sealed.has(after.game)],
    [false, false],
  );
});

Deno.test("viewers with different views compare a part that they share only once", () => {
  let reads = 0;
  const notes = new Proxy(
    { a: 1 },
    { ownKeys: (all) => (reads++, Reflect.ownKeys(all)) },
  );
  const old = { a: 0 }, seen = new Observation({ status: "active" }, 1);
  freeze({ notes, old });
  const patchOf = (me: string, before: object) =>
    changeTo(seen, { me, notes }, { me, notes: before }).patch;
  assert.equal(patchOf("ann", old), '{"notes":{"a":1}}');
  reads = 0;
  assert.deepEqual([patchOf("bob", old), reads], ['{"notes":{"a":1}}', 0]);
  assert.equal(patchOf("eve", { a: 1, b: 2 }), '{"notes":{"b":[]}}');
});
