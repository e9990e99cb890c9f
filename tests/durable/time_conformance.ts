/**
 * What the stores of `rookery/durable` do for lists by time and for forgetting. Each test gets two stores on one database, with
 * the leases `a` and `b`.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { Forgetting } from "../../src/durable/store/forgetting.ts";
import type { Commit } from "../../src/ports/coordination.ts";
import type { Append, DurableStore, ListQuery } from "../../src/ports/store.ts";
import { appendOf } from "./append_of.ts";

type Store = Required<DurableStore> & Forgetting;

function commitOf(
  id: string,
  more: Partial<Append> = {},
  commit: Partial<Commit> = {},
): Append {
  return appendOf(id, {
    writer: "",
    steps: [],
    ...more,
    commit: { lease: "a", stamp: "a 1", claims: false, ...commit },
  });
}

const deleted = { status: "deleted", value: "" } as const;

/** Reads all pages. */
async function keysOf(store: Store, query: Partial<ListQuery>) {
  let keys = "", next = {};
  for (let pages = 0; pages < 20; pages++) {
    const page = await store.list({ type: "t", limit: 2, ...query, ...next });
    keys += page.map(({ id }) => id.slice(2)).join("");
    if (page.length < 2) break;
    next = { after: page[1]!.id, afterUs: page[1]!.sinceUs };
  }
  return keys;
}

export const timeTests: Record<
  string,
  (one: Store, other: Store) => Promise<void>
> = {
  async "lists by time merge states, filter by terms, and break ties by id"(
    one,
    other,
  ) {
    const times = { a: 5, b: 3, c: 3, d: 9, e: 1, f: 3 };
    const [first, ...rest] = Object.entries(times).map(([key, time], at) =>
      commitOf(`t/${key}`, {
        sinceUs: 1.8e15 + time,
        value: at % 2 ? "open.x" : "shut",
      }, at === 0 ? {} : { terms: { odd: `${at % 2}`, few: `${at > 2}` } })
    );
    await one.append([first!]);
    await one.append([...rest, commitOf("u/z", { sinceUs: 4 })]);
    for (
      const [query, oldest] of [
        [{}, "ebcfad"],
        [{ value: "open" }, "bfd"],
        [{ values: ["shut"] }, "eca"],
        [{ keyPrefix: "c" }, "c"],
        [{ status: "done" }, ""],
        [{ terms: { few: "true" } }, "efd"],
        [{ terms: { few: "true", odd: "1" } }, "fd"],
        [{ terms: { few: "false" }, values: ["shut"] }, "c"],
      ] as [Partial<ListQuery>, string][]
    ) {
      assert.equal(await keysOf(other, { ...query, order: "oldest" }), oldest);
      assert.equal(
        await keysOf(other, { ...query, order: "newest" }),
        [...oldest].reverse().join(""),
      );
    }
    const page = await other.list({ type: "t", limit: 2, withTerms: true });
    assert.deepEqual(page.map(({ terms }) => terms), [
      {},
      { odd: "1", few: "false" },
    ]);
  },

  async "a change keeps an actor's time, and a new actor with its key has a new one"(
    one,
  ) {
    const terms = { f: "1" };
    const both = async () => [
      await keysOf(one, { order: "oldest" }),
      await keysOf(one, { order: "oldest", terms }),
    ];
    await one.append([
      commitOf("t/a", { sinceUs: 10 }, { terms }),
      commitOf("t/b", { sinceUs: 20 }, { terms }),
    ]);
    await one.append([commitOf("t/a", { seq: 1, value: "shut" }, { terms })]);
    await one.append([commitOf("t/a", { seq: 2, value: "shut" })]);
    assert.deepEqual(await both(), ["ab", "ab"]);
    await one.append([commitOf("t/a", { seq: 3, ...deleted, sinceUs: 30 })]);
    assert.deepEqual(await both(), ["b", "b"]);
    await one.append([commitOf("t/a", { seq: 4, sinceUs: 40 }, { terms })]);
    assert.deepEqual(await both(), ["ba", "ba"]);
    await one.append([commitOf("t/b", { seq: 1, sinceUs: 50 })]);
    assert.equal(await keysOf(one, { order: "oldest" }), "ab");
  },

  async "finds the deleted actors of a type that are old and need no attention"(
    one,
  ) {
    await one.append([
      commitOf("t/a", { ...deleted, sinceUs: 2 }),
      commitOf("t/b", { ...deleted, sinceUs: 1 }),
      commitOf("t/young", { ...deleted, sinceUs: 5 }),
      commitOf("t/due", { ...deleted, sinceUs: 1, dueAtMs: 0 }),
      commitOf("t/alive", { sinceUs: 1, value: "" }),
      commitOf("u/a", { ...deleted, sinceUs: 1 }),
    ]);
    const page = { type: "t", value: "", beforeUs: 5, limit: 9 };
    const [b, a] = [{ id: "t/b", sinceUs: 1 }, { id: "t/a", sinceUs: 2 }];
    assert.deepEqual(await one.findDeleted(page), [b, a]);
    assert.deepEqual(await one.findDeleted({ ...page, limit: 1 }), [b]);
    assert.deepEqual(await one.findDeleted({ ...page, after: b }), [a]);
    assert.deepEqual(await one.findDeleted({ ...page, value: "other" }), []);
  },

  async "forgets an actor with its receipts and those for its messages, unless it has changed"(
    one,
    other,
  ) {
    const own = { key: "id 1", n: 1, expiresAtMs: null, body: "{}" };
    const from = (key: string, n: number) => ({
      ...own,
      key,
      n,
      expiresAtMs: Number.MAX_SAFE_INTEGER,
    });
    await one.append([
      commitOf("t/a", {}, { receipts: [own] }),
      commitOf("t/b", {}, { receipts: [own] }),
      commitOf(
        "u/1",
        {},
        { receipts: [from("from a", 3), from("from b", 4), from("from c", 1)] },
      ),
    ]);
    await one.append(
      ["t/a", "t/b"].map((id) => commitOf(id, { seq: 1, ...deleted })),
    );
    await one.append([commitOf("t/b", { seq: 2 })]);
    await other.forget([
      { id: "t/a", seq: 2, receipt: "from a", lastSent: 3 },
      { id: "t/b", seq: 2, receipt: "from b", lastSent: 3 },
    ], 100);
    assert.deepEqual(
      (await one.readHeads(["t/a", "t/b"])).map((head) => head?.seq),
      [undefined, 3],
    );
    const left = await one.readReceipts([
      ["t/a", "id 1"],
      ["t/b", "id 1"],
      ["u/1", "from a"],
      ["u/1", "from b"],
      ["u/1", "from c"],
    ]);
    assert.deepEqual(left.map(Boolean), [false, true, false, true, true]);
    // A replica that was paused still has it in memory.
    assert.deepEqual(await one.append([commitOf("t/a", { seq: 1 })]), [false]);
  },

  async "a new row counts from the floor, which never falls"(one, other) {
    assert.equal(await one.readFloor(), 0);
    await other.forget([], 100);
    await other.forget([], 50);
    assert.equal(await one.readFloor(), 100);
    const from = (id: string, floor: number) => commitOf(id, {}, { floor });
    assert.deepEqual(await one.append([from("t/a", 99)]), [false]);
    assert.deepEqual(await one.append([from("t/a", 100)]), [true]);
    assert.deepEqual(
      await one.append([from("t/a", 100), from("t/b", 0), from("t/c", 100)]),
      [false, false, true],
    );
    assert.deepEqual(await one.append([commitOf("t/c", { seq: 101 })]), [true]);
    assert.deepEqual(
      (await one.readHeads(["t/a", "t/b", "t/c"])).map((head) => head?.seq),
      [101, undefined, 102],
    );
  },
};
