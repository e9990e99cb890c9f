import assert from "node:assert/strict";
import { MemoryStore } from "rookery/durable";
import { findParkedSaves } from "../../../src/durable/operate/parked_saves.ts";
import type { Append } from "../../../src/ports/store.ts";
import { TRYING } from "../../../src/statecharts/failures.ts";

function save(key: string, state: string, dueAtMs: number | null): Append {
  return {
    id: `room/${key}`,
    seq: 0,
    state,
    dueAtMs,
    writer: "host",
    status: "active",
    value: "open",
    steps: [],
    commit: { lease: "", stamp: "lease 0 0 run/1", claims: false },
  };
}

function retriedAt(retryAtMs: number): string {
  const failures = { timer: { count: 0, retryAtMs } };
  return JSON.stringify({ machine: { snapshot: { value: "open" }, failures } });
}

Deno.test("a save is found again if a starting copy has missed its retry", async () => {
  await using store = new MemoryStore();
  await store.append([
    save("missed", retriedAt(5_000), null),
    save("due", retriedAt(5_000), 5_000),
    save("listening", retriedAt(TRYING), null),
  ]);
  const found = await findParkedSaves(store, "room", (id) => assert.fail(id));
  assert.deepEqual(found, ["room/missed"]);
});

Deno.test("the search for parked saves gives up on an encrypted type", async () => {
  await using store = new MemoryStore();
  await store.append(
    Array.from({ length: 250 }, (_, at) => save(`${at}`, "c2VhbGVk", null)),
  );
  let warnings = 0;
  await findParkedSaves(store, "room", () => warnings++);
  assert.equal(warnings, 100);
});

Deno.test("the search for parked saves reads one page of a durable type", async () => {
  await using store = new MemoryStore();
  await store.append(Array.from({ length: 250 }, (_, at) => ({
    ...save(`${at}`, retriedAt(5_000), null),
    commit: { lease: "", stamp: "durable", claims: false },
  })));
  const load = store.load.bind(store);
  let loads = 0;
  store.load = (id) => {
    loads++;
    return load(id);
  };
  const found = await findParkedSaves(store, "room", (id) => assert.fail(id));
  assert.deepEqual([found, loads], [[], 100]);
});
