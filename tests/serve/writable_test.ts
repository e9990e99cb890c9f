// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { registerClass } from "rookery";
import { freeze, jsonOf } from "../../src/serve/json.ts";
import { runView, writable } from "../../src/serve/writable.ts";
import { moves, room } from "./room.ts";

class Purse {
  constructor(readonly coins: number[]) {}
}

registerClass("Purse", Purse, {
  encode: ({ coins }) => coins,
  decode: (coins) => new Purse(coins),
});

const table = () => ({
  hands: new Map([["ann", [3, 1, 2]], ["bob", [9, 8]]]),
  seats: new Set([{ n: 1 }]),
  at: new Date(0),
  bytes: [Buffer.from([1]), new Int32Array([1])],
  purse: new Purse([1]),
});

for (const isFar of [false, true]) {
  Deno.test(`a view that changes a map changes it only for its viewer (far: ${isFar})`, async () => {
    await using world = await room({
      identify: (request: Request) => request.headers.get("user"),
    }, {
      view({ context: { moves, texts: [{ hands }] } }: any, { caller }: any) {
        hands.get(caller).sort();
        hands.delete(caller === "ann" ? "bob" : "ann");
        return { moves, hands };
      },
    }, isFar);
    await world.sim.settle(world.own.ask({ type: "add", text: table() }));
    const pages = ["ann", "bob"].map((user) =>
      world.page({ headers: { user } })
    );
    for (const page of pages) page.subscribe({ error() {} });
    await world.sim.settle(moves(pages[0], 3));
    await world.pass(200);
    assert.deepEqual(world.errors, []);
    assert.deepEqual(pages.map((page) => page.getSnapshot().hands), [
      [["ann", [1, 2, 3]]],
      [["bob", [8, 9]]],
    ]);
  });

  for (
    const [kind, text, change, expected] of [
      [
        "date",
        new Date(0),
        (at: Date, by: number) => at.setUTCSeconds(at.getUTCSeconds() + by),
        [1_000, 2_000],
      ],
      [
        "typed array",
        new Int32Array([1, 2, 3]),
        (list: Int32Array, by: number) => list.reverse()[by],
        [2, 1],
      ],
    ] as const
  ) {
    Deno.test(`a view that changes a ${kind} changes it only for its viewer (far: ${isFar})`, async () => {
      await using world = await room({
        identify: (request: Request) => request.headers.get("user"),
      }, {
        view: ({ context: { moves, texts } }: any, { caller }: any) => ({
          moves,
          own: change(texts[0], Number(caller)),
        }),
      }, isFar);
      await world.sim.settle(world.own.ask({ type: "add", text }));
      const pages = ["1", "2"].map((user) => world.page({ headers: { user } }));
      for (const page of pages) page.subscribe({});
      for (const _ of "123") {
        await world.sim.settle(moves(pages[0], 1));
        await world.pass(300);
        assert.deepEqual(pages.map((page) => page.getSnapshot().own), expected);
      }
      assert.deepEqual(world.errors, []);
    });
  }

  Deno.test(`what authorize changes in a snapshot doesn't reach later calls (far: ${isFar})`, async () => {
    await using world = await room(
      {},
      {
        async authorize({ operation, snapshot }: any) {
          if (operation === "read") return true;
          const state = await snapshot(), [own] = state.context.texts;
          assert.deepEqual(own, table());
          own.at.setTime(1);
          own.hands.get("ann")!.pop();
          for (const seat of own.seats) seat.n++;
          for (const bytes of own.bytes) bytes.fill(2);
          own.purse.coins.pop();
          assert.equal(state.context.texts[0], own);
          return state.can({ type: "move" }) && !state.hasTag("closed");
        },
      },
      isFar,
    );
    await world.sim.settle(world.own.ask({ type: "add", text: table() }));
    const page = world.page();
    page.subscribe({});
    for (const _ of "123") {
      await world.pass(200);
      await world.sim.settle(moves(page, 1));
    }
    assert.deepEqual([world.errors, world.taken.length], [[], 3]);
  });
}

Deno.test("plain parts stay shared, and records and lists outside maps stay read-only", () => {
  const plain = { context: { list: [1] } };
  const rich = { context: { ...plain.context, tables: [table()] } };
  freeze(plain);
  freeze(rich);
  assert.equal(writable(plain), plain);
  assert.equal(writable(rich), writable(rich));
  assert.equal(writable(rich).context.list, plain.context.list);
  const snapshot = ({ context }: typeof rich) => context.tables.pop();
  assert.throws(() => runView(rich, snapshot), TypeError);
});

Deno.test("maps and sets count as frozen, so that Immer doesn't redefine their methods", () => {
  const state = table();
  freeze(state);
  assert.ok([state.hands, state.seats].every(Object.isFrozen));
});

Deno.test("a view that only reads runs once, and shares the JSON of what it passes on, apart from bytes", () => {
  const state = { ...table(), files: new Map([[1, Uint8Array.of(1)]]) };
  freeze(state);
  let runs = 0;
  const [ann, bob] = [1, 2].map((): any =>
    jsonOf(runView(state, ({ hands, seats, bytes, files, purse }) => {
      runs += purse.coins.length;
      return { shared: [hands, hands.get("ann"), ...seats], bytes, files };
    }))
  );
  assert.equal(runs, 2);
  assert.deepEqual(ann, bob);
  for (const at in ann.shared) assert.equal(ann.shared[at], bob.shared[at]);
});

Deno.test("bytes that stay in a changed list are kept from a view that throws", () => {
  const bytes = Uint8Array.of(1);
  const before = { list: [bytes] }, after = { list: [bytes, 1] };
  freeze(before);
  freeze(after, before);
  const view = ({ list }: any): never => {
    throw new RangeError(`${++list[0][0]}`);
  };
  assert.throws(() => runView(after, view), { message: "2" });
  assert.equal(bytes[0], 1);
});

Deno.test("a property that a view adds reaches nobody else", () => {
  const { at, hands, seats, bytes, purse } = table();
  for (const part of [at, hands, seats, ...bytes, purse, /a/, new Error()]) {
    const state: any = { part };
    freeze(state);
    assert.equal(runView(state, ({ part }) => (part.own = 1, part.own)), 1);
    assert.ok(!("own" in part));
  }
});

Deno.test("a view that throws for a plain state runs once", () => {
  const state = { list: [1] };
  freeze(state);
  let runs = 0;
  assert.throws(
    () => runView(state, ({ list }) => list.push(++runs)),
    TypeError,
  );
  assert.equal(runs, 1);
});

Deno.test("a view's copy of a registered error has its class, stack and cause", () => {
  class Declined extends Error {
    readonly #codes: number[];
    constructor(readonly codes: number[], options?: ErrorOptions) {
      super("Declined", options);
      this.#codes = codes;
    }
    add(code: number): void {
      this.#codes.push(code);
    }
  }
  registerClass("writable_test.Declined", Declined, {
    encode: ({ codes }) => codes,
    decode: (codes) => new Declined(codes),
  });
  const shared = new Declined([1], { cause: "bank" }),
    state = { error: shared };
  freeze(state);
  const seen = runView(state, ({ error }) => {
    error.add(2);
    return [error.codes, error.stack, error.cause];
  });
  assert.deepEqual(seen, [[1, 2], shared.stack, "bank"]);
  assert.deepEqual(shared.codes, [1]);
});
