/** What a caller gets from an actor on its own node, and what that costs. */
import assert from "node:assert/strict";
import * as fc from "fast-check";
import { assign, createMachine } from "xstate";
import { Replicas } from "../../durable/replicas.ts";
import { callsOf } from "../../support/count_calls.ts";
import { liveMb } from "../../support/heap.ts";
import { tries } from "../../support/sim_scenario.ts";
import { objectsIn } from "../../wire/values/random_values.ts";

/** Resolves to a value in the snapshot of an actor that has just put it into its context. */
type Put = (value: unknown) => Promise<unknown>;

/** Starts a named, an in-memory and a saved actor. Their values don't pass through events, which are always text. */
async function boxes(all: Replicas): Promise<readonly Put[]> {
  let next: unknown = null;
  const box = createMachine({
    context: { held: null as unknown },
    on: { put: { actions: assign({ held: () => next }) } },
  });
  const node = await all.start();
  node.host("memory", box, { store: false });
  node.host("saved", box, { store: { everyMs: 60_000 } });
  const actors: readonly { ask(event: { type: "put" }): Promise<unknown> }[] = [
    node.spawn("named", box),
    node.actor("memory", "1"),
    node.actor("saved", "1"),
  ];
  const puts = actors.map((actor): Put => async (value) => {
    next = value;
    const snapshot = await all.sim.settle(actor.ask({ type: "put" }));
    return (snapshot as { context: { held: unknown } }).context.held;
  });
  for (const put of puts) await put(null);
  return puts;
}

Deno.test("a local caller gets its snapshot without text", async () => {
  await using all = new Replicas();
  const rows = Array.from({ length: 100 }, (_, id) => ({ id, tags: ["new"] }));
  for (const put of await boxes(all)) {
    for (const odd of [null, undefined, new Date(5)]) {
      const parsed = await callsOf(JSON, "parse", async () => {
        assert.deepEqual(await put({ rows, odd }), { rows, odd });
      });
      const chars = parsed.map(([text]) => text).join("").length;
      assert.ok(chars < 500, `${chars} characters were parsed`);
    }
  }
});

Deno.test("a local snapshot equals its context, and shares no object with it or with another snapshot", async () => {
  await using all = new Replicas();
  const puts = await boxes(all);
  const key = fc.oneof(
    fc.string(),
    fc.constantFrom("__proto__", "reply", "toJSON", "mirror", "1001"),
  );
  const values = fc.oneof(
    fc.anything({ key }),
    fc.anything({ key, withMap: true, withSet: true, withBigInt: true }),
  );
  await fc.assert(
    fc.property(values, async (value) => {
      for (const put of puts) {
        const own = structuredClone(value);
        const first = await put(own), second = await put(own);
        const objects = objectsIn(own);
        for (const part of objects) if (Array.isArray(part)) part.push("later");
        for (const copy of [first, second]) {
          assert.deepEqual(copy, structuredClone(value));
          assert.ok(objectsIn(copy).isDisjointFrom(objects));
        }
        assert.ok(objectsIn(first).isDisjointFrom(objectsIn(second)));
      }
    }),
    { numRuns: tries(450) },
  );
});

Deno.test("a snapshot with back references reads their target only a few times", async () => {
  await using all = new Replicas();
  const [put] = await boxes(all);
  let reads = 0;
  const entry = {
    get text() {
      return `Welcome ${++reads}`;
    },
  };
  const room = { log: [entry], players: [] as object[] };
  for (let seat = 0; seat < 4; seat++) room.players.push({ seat, room });
  const copy = await put!({ winner: undefined, room }) as { room: typeof room };
  assert.deepEqual(copy.room.players[3], { seat: 3, room: undefined });
  assert.ok(reads <= 5, `${reads} reads`);
});

Deno.test({
  name: "snapshots that a local caller keeps take little memory",
  // The sizes are those of V8.
  ignore: "Bun" in globalThis,
}, async () => {
  await using all = new Replicas();
  const [put] = await boxes(all);
  const kept: unknown[] = [], before = await liveMb();
  for (let n = 0; n < 50; n++) {
    // The pages would take 50 MB, and the numbers as keys 60 MB.
    const title = `Page ${n}`.padEnd(1e6, ".").slice(0, 40);
    const stock = Array.from({ length: 100 }, () => ({ 1001: n }));
    kept.push(await put!({ title, stock }));
  }
  const mb = await liveMb() - before;
  assert.ok(mb < 15, `${kept.length} snapshots take ${mb} MB`);
});
