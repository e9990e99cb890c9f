/**
 * A prerendered snapshot reaches no other request of a server, and covers no view of a browser.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { setTimeout } from "node:timers/promises";
import { connect, optimistic, prerendered } from "rookery/client";
import { numbers, room } from "./room.ts";

const sources = {
  "an actor": (actor: any): any => actor,
  "an optimistic actor": (actor: any): any => optimistic(actor, () => ({})),
};

/** Returns what a component shows, in order. */
function mount(source: any, moves: number): unknown[] {
  const seen: unknown[] = [];
  prerendered<any>(source, { moves, status: "active", possibleEvents: [] })
    .subscribe((view) => seen.push(view?.moves));
  return seen;
}

for (const [name, sourceOf] of Object.entries(sources)) {
  Deno.test(`renderings of ${name} that await keep their own snapshots, and don't connect`, async () => {
    const client = connect("/api"),
      source = sourceOf(client.actor("room", "1"));
    const pages = numbers(3).map((n) => mount(source, n));
    await setTimeout(20);
    assert.deepEqual(pages, [[0], [1], [2]]);
    assert.equal(client.connection.getSnapshot().status, "idle");
  });

  Deno.test(`components of ${name} share no snapshot, even if a server passes for a browser`, async () => {
    await using world = await room();
    world.network = () => new Promise(() => {});
    const source = sourceOf(world.page());
    const pages = numbers(3).map((n) => mount(source, n));
    await world.pass(100);
    assert.deepEqual(
      [pages, source.getSnapshot()],
      [[[0], [1], [2]], undefined],
    );
  });

  Deno.test(`a component of ${name} that mounts offline shows the latest view, and none after a logout`, async () => {
    await using world = await room();
    const actor = world.page(), source = sourceOf(actor);
    await world.sim.settle(actor.ask({ type: "move" }));
    world.network = () => new Promise(() => {});
    const again = mount(source, 0);
    await world.pass(100);
    assert.deepEqual([again, source.getSnapshot().moves], [[0, 1], 1]);
    world.clients[0].reconnect();
    const late = mount(source, 0);
    await world.pass(100);
    assert.deepEqual([again, late], [[0, 1, undefined], [0, undefined]]);
  });
}
