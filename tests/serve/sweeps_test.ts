/**
 * A node with subscribers sweeps rarely, and still keeps its time limits.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Messaging } from "../../src/protocol/messaging/messaging.ts";
import { seedsOf } from "../support/sim_scenario.ts";
import { room } from "./room.ts";
import { player } from "./socket_player.ts";
import { randomOf } from "./trial/values.ts";

Deno.test("a node with a present page sweeps about once a second", async () => {
  await using world = await room({ socket: true });
  await player(world, "ann");
  await world.pass(5_000);
  using undo = new DisposableStack();
  const { prototype } = Messaging, { sweep } = prototype;
  undo.defer(() => prototype.sweep = sweep);
  let count = 0;
  prototype.sweep = function (nowMs) {
    count++;
    sweep.call(this, nowMs);
  };
  await world.pass(60_000);
  assert(count >= 60 && count < 90, `${count} sweeps`);
  assert.deepEqual(world.present, ["ann"]);
});

for (const seed of seedsOf("sweeps", { count: 24 })) {
  Deno.test(`seed ${seed}: each time limit ends at most 100 ms late, whatever else waits`, async () => {
    const random = randomOf(seed);
    await using world = await room({ socket: true }, {}, random(2) === 0);
    const node: any = world.nodes[0], { clock } = world;
    if (random(2) === 0) await player(world, "ann");
    const calls = [
      (timeoutMs: number) => world.own.ask({ type: "search" }, { timeoutMs }),
      (timeoutMs: number) => world.own.waitFor(() => false, { timeoutMs }),
      (timeoutMs: number) => node.actor("nobody").snapshot({ timeoutMs }),
    ];
    const ends: { lateMs: number; code: string }[] = [];
    for (let n = 0; n < 40; n++) {
      const timeoutMs = 20 + random([150, 1_200, 3_000, 20_000][random(4)]!);
      const dueMs = clock.nowMs() + timeoutMs;
      calls[random(3)]!(timeoutMs).catch(({ code }: any) =>
        ends.push({ lateMs: clock.nowMs() - dueMs, code })
      );
      await world.pass(random([100, 1_000, 4_000][random(3)]!));
    }
    await world.pass(21_000);
    assert.equal(ends.length, 40);
    const wrong = ends.filter(({ lateMs, code }) =>
      lateMs < -0.01 || lateMs > 100.01 || !["timeout", "noproc"].includes(code)
    );
    assert.deepEqual(wrong, []);
  });
}
