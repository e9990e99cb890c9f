/**
 * Subscribers on a replica whose store has lost its list of changed actors.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Polled } from "../../src/ports/coordination.ts";
import { intercepted } from "../support/store_link.ts";
import { counter, keysUpTo } from "./fleet.ts";
import { Replicas } from "./replicas.ts";

class Subscribers extends Replicas {
  /** Whether the next poll says that the list was erased. */
  tells = false;

  /** Returns a function that changes one of the actors, and resolves to the time until its subscriber knows, in ms. */
  async watch(count: number): Promise<() => Promise<number>> {
    const { sim } = this, writer = await this.start();
    const reader = await this.start(
      intercepted(this.store, async (call, method) => {
        if (method !== "pollNews") return call();
        const news = { ...await call() as Polled, changed: [] };
        if (!this.tells) return news;
        this.tells = false;
        return { ...news, isErased: true };
      }),
    );
    for (const node of [writer, reader]) node.host("counter", counter);
    let seen = 0;
    for (const key of keysUpTo(count)) {
      reader.actor("counter", key).subscribe(({ context }) =>
        seen += context.n && 1
      );
    }
    await sim.advanceAsync(5_000);
    return async () => {
      const before = seen, startMs = sim.clock.nowMs();
      await sim.settle(writer.actor("counter", "0").ask({ type: "add" }));
      assert(await sim.clock.runUntilAsync(() => seen > before, 60_000));
      return sim.clock.nowMs() - startMs;
    };
  }
}

Deno.test("a subscriber catches up with the next poll if the store says that it has lost changes", async () => {
  await using all = new Subscribers();
  const change = await all.watch(1);
  await change();
  all.tells = true;
  assert(await change() <= 1_000);
});

for (const [count, seconds] of [[1, 15], [1_000, 20]] as const) {
  Deno.test(`with ${count} watched actors, a change that the store hides is found every ${seconds} s`, async () => {
    await using all = new Subscribers();
    const change = await all.watch(count);
    await change();
    const ms = await change();
    assert(Math.abs(ms - seconds * 1_000) <= 1_000, `after ${ms} ms`);
  });
}
