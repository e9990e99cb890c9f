/**
 * What every store of durable actors must do.
 *
 * @module
 */
import assert from "node:assert/strict";
import { groupAppends } from "./grouped.ts";
import type {
  Append,
  DurableStore,
  ListQuery,
  StoreOptions,
} from "../../src/ports/store.ts";
import { coordinationTests } from "./coordination_conformance.ts";
import { logTests } from "./log_conformance.ts";
import { appendOf } from "./append_of.ts";
import { timeTests } from "./time_conformance.ts";

/** Two stores on one database, as two nodes have them; both are open. */
export interface StorePair extends AsyncDisposable {
  readonly one: DurableStore;
  readonly other: DurableStore;
}

/** Registers the tests of a store. `openPair` returns an empty database each time. */
export function testStore(
  name: string,
  openPair: (options?: StoreOptions) => Promise<StorePair>,
  ignore = false,
): void {
  const test = (
    behaviour: string,
    fn: (pair: StorePair) => Promise<void>,
    options?: StoreOptions,
  ) => {
    Deno.test({
      name: `${name}: ${behaviour}`,
      ignore,
      async fn() {
        await using pair = await openPair(options);
        await fn(pair);
      },
    });
  };

  const shared = { ...coordinationTests, ...logTests, ...timeTests };
  for (const [behaviour, check] of Object.entries(shared)) {
    test(behaviour, async ({ one, other }) => {
      await one.takeLease!("a", "{}");
      await other.takeLease!("b", "{}");
      await check(one as never, other as never);
    });
  }

  test("an append is accepted only if it knows the latest one", async ({ one, other }) => {
    assert.equal(await one.load("order/x"), undefined);
    assert.deepEqual(
      await one.append([
        appendOf("order/x"),
        appendOf("order/y", { dueAtMs: 7 }),
        appendOf("order/never", { seq: 3 }),
      ]),
      [true, true, false],
    );
    assert.deepEqual(
      await other.append([
        appendOf("order/x", { state: "late" }),
        appendOf("order/y", { seq: 1, state: "Zoë 🐦 '\"", writer: "b@host" }),
      ]),
      [false, true],
    );
    assert.equal((await one.load("order/x"))?.state, "{}");
    assert.deepEqual(await one.load("order/y"), {
      seq: 2,
      state: "Zoë 🐦 '\"",
      dueAtMs: null,
      writer: "b@host",
    });
    assert.equal(await one.load("order/never"), undefined);
    assert.deepEqual(await one.append([]), []);
  });

  test("of rival appends exactly one wins each number", async ({ one, other }) => {
    const ids = ["order/a", "order/b", "order/c"];
    const wins = new Map(ids.map((id) => [id, [] as number[]]));
    const rivals = [one, one, other, other].map((store, rival) => {
      const append = groupAppends(store);
      return ids.map(async (id) => {
        for (let round = 0; round < 25; round++) {
          const seq = (await store.load(id))?.seq ?? 0;
          if (await append(appendOf(id, { seq, state: `${rival}` }))) {
            wins.get(id)!.push(seq);
          }
        }
      });
    });
    await Promise.all(rivals.flat());
    for (const [id, numbers] of wins) {
      const { seq } = (await one.load(id))!;
      assert(seq >= 25, `${id} has only ${seq} appends`);
      assert.deepEqual(
        numbers.sort((a, b) => a - b),
        Array.from({ length: seq }, (_, number) => number),
      );
    }
  });

  test("due actors come in order and in pages", async ({ one, other }) => {
    const times = { a: 5, b: 0, c: null, d: 5, e: 8.5, f: 4.5 };
    await one.append(
      Object.entries(times).map(([key, dueAtMs]) =>
        appendOf(`order/${key}`, { dueAtMs })
      ),
    );
    const first = await other.due(8, 3);
    assert.deepEqual(first, [
      { id: "order/b", dueAtMs: 0, writer: "a@host" },
      { id: "order/a", dueAtMs: 5, writer: "a@host" },
      { id: "order/d", dueAtMs: 5, writer: "a@host" },
    ]);
    const second = await other.due(8, 3, first.at(-1));
    assert.deepEqual(second.map(({ id }) => id), ["order/f"]);
    assert.deepEqual(await other.due(8, 3, second.at(-1)), []);
    await one.append([appendOf("order/b", { seq: 1 })]);
    assert.equal((await other.due(8.9, 9)).length, 3);
    assert.equal((await other.due(9, 9)).length, 4);
  });

  test("actors are listed by type, key, status and state, in pages", async ({ one }) => {
    await one.append([
      appendOf("cart/eu-1"),
      appendOf("order/eu-1", { dueAtMs: 7 }),
      appendOf("order/eu-2", { value: "open.paying" }),
      appendOf("order/eu/2", { value: "opened" }),
      appendOf("order/us-1", { status: "done", value: "shipped" }),
      appendOf("order/us_%", { status: "parked" }),
      appendOf("orders/1"),
    ]);
    const keys = async (query: Omit<ListQuery, "limit">) =>
      (await one.list({ ...query, limit: 9 })).map(({ id }) => id);
    assert.equal((await keys({})).length, 7);
    assert.deepEqual(await keys({ type: "orders" }), ["orders/1"]);
    assert.deepEqual(await keys({ type: "order", keyPrefix: "us_" }), [
      "order/us_%",
    ]);
    assert.deepEqual(await keys({ keyPrefix: "eu-1" }), [
      "cart/eu-1",
      "order/eu-1",
    ]);
    assert.deepEqual(await keys({ type: "order", value: "open" }), [
      "order/eu-1",
      "order/eu-2",
      "order/us_%",
    ]);
    assert.deepEqual(await keys({ type: "order", value: "open.paying" }), [
      "order/eu-2",
    ]);
    assert.deepEqual(await keys({ status: "parked" }), ["order/us_%"]);

    const page = await one.list({ type: "order", limit: 2 });
    assert.deepEqual(page[0], {
      id: "order/eu-1",
      seq: 1,
      status: "active",
      value: "open",
      dueAtMs: 7,
      writer: "a@host",
      changedAtMs: 1000,
    });
    assert.deepEqual(await keys({ type: "order", after: page[1]!.id }), [
      "order/eu/2",
      "order/us-1",
      "order/us_%",
    ]);

    const counts = (await one.counts("order")).map(
      ({ status, value, count }) => `${count} ${status} ${value}`,
    );
    assert.deepEqual(counts.sort(), [
      "1 active open",
      "1 active open.paying",
      "1 active opened",
      "1 done shipped",
      "1 parked open",
    ]);
  });

  test("keys are listed in the order of their code points", async ({ one }) => {
    const ids = ["z", "é", "\uFF21", "\u{1F600}"].map((key) => `order/${key}`);
    await one.append(ids.map((id) => appendOf(id)));
    for (const [at, after] of ["", ...ids].entries()) {
      const page = await one.list({ type: "order", after, limit: 9 });
      assert.deepEqual(page.map(({ id }) => id), ids.slice(at));
    }
  });

  test("history says which steps lack their payload", async ({ one, other }) => {
    const whole = { atMs: 1, event: '{"type":"pay"}', value: "open" };
    const cut = { ...whole, lacksPayload: true } as const;
    await one.append([appendOf("order/x", { steps: [whole, cut] })]);
    assert.deepEqual(await other.history("order/x", { limit: 9 }), [
      { ...cut, number: 2 },
      { ...whole, number: 1 },
    ]);
  });

  test("history has the latest steps, in pages", async ({ one, other }) => {
    const step = (atMs: number) => ({
      atMs,
      event: `{"n":${atMs}}`,
      value: "open",
    });
    const batches = [[1], [2, 3, 4], [], [5, 6], [7]];
    for (const [seq, times] of batches.entries()) {
      await one.append([appendOf("order/x", { seq, steps: times.map(step) })]);
    }
    const times = async (page: { before?: number; limit: number }) =>
      (await other.history("order/x", page)).map(({ atMs }) => atMs);
    assert.deepEqual(await other.history("order/x", { limit: 1 }), [
      { ...step(7), number: 7 },
    ]);
    assert.deepEqual(await times({ limit: 4 }), [7, 6, 5, 4]);
    assert.deepEqual(await times({ before: 5, limit: 1 }), [4]);
    assert.deepEqual(await times({ before: 6, limit: 2 }), [5, 4]);
    const kept = await times({ limit: 99 });
    assert.deepEqual(kept.slice(0, 4), [7, 6, 5, 4]);
    assert(!kept.includes(1), "the oldest step is still there");
    assert.deepEqual(await other.history("order/y", { limit: 9 }), []);
  }, { history: 4 });

  test(
    "history stays near its limit, for appends alone and in groups",
    async ({ one }) => {
      const step = { atMs: 1, event: "{}", value: "open" };
      let written = 0;
      for (let seq = 0; seq < 60; seq++) {
        const steps = Array(seq % 4).fill(step);
        written += steps.length;
        for (const ids of [["order/alone"], ["order/a", "order/b"]]) {
          await one.append(ids.map((id) => appendOf(id, { seq, steps })));
          const { length } = await one.history(ids[0]!, { limit: 999 });
          const isNear = length >= Math.min(written, 32) && length <= 40;
          assert(isNear, `${ids[0]} has ${length} of ${written} steps`);
        }
      }
    },
    { history: 32 },
  );

  test("calls at the same time get their own answers, whatever their size", async ({ one }) => {
    const states = [1, 300_000, 20].map((length) => 'é"🐦'.repeat(length));
    await Promise.all(
      states.map((state, n) => one.append([appendOf(`order/${n}`, { state })])),
    );
    const keys = [1, ...Array.from({ length: 1_200 }, (_, n) => n % 2 * 2)];
    await Promise.all(keys.map(async (key) => {
      assert.equal((await one.load(`order/${key}`))?.state, states[key]);
    }));
  });

  test("control characters in one append change no other of its batch", async ({ one }) => {
    for (const text of ["\x1f", "\x1e", "a\x1f\x1e\x1fb", "", "\\N"]) {
      for (const seq of [0, 1]) {
        const batch = [`odd/${text}`, `plain/${encodeURI(text)}`]
          .map((id, at) =>
            appendOf(id, { seq, ...(at === 0 && { state: text, value: text }) })
          );
        assert.deepEqual(await one.append(batch), [true, true]);
        for (const { id, state } of batch) {
          assert.equal((await one.load(id))?.state, state);
        }
      }
    }
  });

  test("without a history, appends work as before", async ({ one }) => {
    assert.deepEqual(await one.append([appendOf("order/x")]), [true]);
    assert.deepEqual(await one.history("order/x", { limit: 9 }), []);
  }, { history: 0 });

  test("a deleted actor leaves only its number and its last state", async ({ one, other }) => {
    await one.append([appendOf("order/x", { dueAtMs: 0 })]);
    const deletion = (seq: number) =>
      appendOf("order/x", {
        seq,
        status: "deleted",
        value: "",
        state: "kept",
        steps: [],
      });
    assert.deepEqual(await other.append([deletion(0)]), [false]);
    assert.deepEqual(await other.append([deletion(1)]), [true]);
    assert.deepEqual(
      await one.load("order/x"),
      { seq: 2, state: "kept", dueAtMs: null, writer: "a@host" },
    );
    assert.deepEqual(await one.history("order/x", { limit: 9 }), []);
    assert.deepEqual(await one.list({ limit: 9 }), []);
    assert.deepEqual(await one.counts("order"), []);
    assert.deepEqual(await one.due(9, 9), []);

    const outdated = [appendOf("order/x", { seq: 1 }), appendOf("order/x")];
    for (const append of outdated) {
      assert.deepEqual(await one.append([append]), [false]);
    }
    assert.deepEqual(await one.append([appendOf("order/x", { seq: 2 })]), [
      true,
    ]);
    assert.equal((await one.list({ limit: 9 })).length, 1);
    assert.equal((await one.history("order/x", { limit: 9 })).length, 1);
  });

  test("done actors are found by age, the oldest first", async ({ one }) => {
    const done = (id: string, atMs: number, more: Partial<Append> = {}) =>
      appendOf(id, {
        status: "done",
        steps: [{ atMs, event: "{}", value: "shipped" }],
        ...more,
      });
    await one.append([
      done("order/3", 3),
      done("order/1", 1),
      done("order/2", 2),
      done("order/9", 9),
      done("order/active", 1, { status: "active" }),
      done("order/sending", 1, { dueAtMs: 0 }),
      done("cart/1", 1),
    ]);
    const found = async (limit: number) =>
      (await one.done("order", 9, limit)).map(({ id }) => id).join(" ");
    assert.equal(await found(2), "order/1 order/2");
    assert.equal(await found(9), "order/1 order/2 order/3");
    const [oldest] = await one.done("order", 9, 1);
    assert.deepEqual(oldest, { id: "order/1", ...await one.load("order/1") });
  });
}
