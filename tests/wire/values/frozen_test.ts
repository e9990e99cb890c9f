// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { env } from "node:process";
import { changedIndexes } from "../../../src/wire/changed_indexes.ts";
import { encodeValue } from "../../../src/wire/values/encode.ts";
import { freezeContext } from "../../../src/wire/values/frozen.ts";
import { constantOf } from "../../../src/wire/values/frozen_runs.ts";
import { snapshotCopy } from "../../../src/wire/values/local_copy.ts";
import { trackedCopy } from "../../../src/wire/values/tracked_copy.ts";
import { callsOf } from "../../support/count_calls.ts";

const references = { write() {}, read() {} };

const rowOf = (id: number) => ({ id, title: "x".repeat(90), at: new Date(id) });
const rowsOf = (length: number): any[] =>
  Array.from({ length }, (_, id) => rowOf(id));

function frozen<Context>(context: Context, before?: unknown): Context {
  freezeContext(context, before);
  return context;
}

/** Each row has one date, so this counts the rows that `work` encodes or compares. */
async function rowsRead(work: () => unknown): Promise<number> {
  return (await callsOf(Date.prototype, "getTime", work)).length;
}

const containers: Record<string, (rows: any[]) => unknown> = {
  list: (rows) => rows,
  set: (rows) => new Set(rows),
  map: (rows) => new Map(rows.map((row) => [row.id, row])),
  record: (rows) => Object.fromEntries(rows.map((row) => [`r${row.id}`, row])),
  "list in a list": (rows) => [1, rows],
  "list in a map": (rows) => new Map([["all", rows]]),
};

const edits: Record<string, (rows: any[]) => any[]> = {
  change: (rows) => rows.with(100, rowOf(100)),
  append: (rows) => [...rows, rowOf(1_001)],
  prepend: (rows) => [rowOf(1_002), ...rows],
  remove: (rows) => rows.toSpliced(50, 20),
  rotate: (rows) => [...rows.slice(70), ...rows.slice(0, 70)],
  shorten: (rows) => rows.slice(0, -1),
};

for (const [kind, containerOf] of Object.entries(containers)) {
  Deno.test(`after an edit of a frozen ${kind}, only a few rows are frozen, encoded and compared`, async () => {
    let rows = rowsOf(300), context = frozen({ all: containerOf(rows) });
    let mirror = trackedCopy({ context });
    encodeValue(constantOf(context));
    for (const [name, edit] of Object.entries(edits)) {
      rows = edit(rows);
      const { length: visited } = await callsOf(Object, "freeze", () => {
        context = frozen({ all: containerOf(rows) }, context);
      });
      let text = "";
      const read = await rowsRead(() => {
        text = encodeValue(constantOf(context));
        mirror = trackedCopy({ context }, mirror);
      });
      assert.equal(text, encodeValue(context), name);
      assert.equal(JSON.stringify(mirror.value), `{"context":${text}}`, name);
      assert(visited < 30 && read < 30, `${name}: ${visited}, ${read}`);
    }
  });
}

Deno.test("a run's text isn't reused for other keys, another kind, another zero or fewer items", () => {
  const zeros = Array(400).fill(0), gaps = Array(400).fill(undefined);
  const entries = zeros.map((zero, at): [string, number] => [`k${at}`, zero]);
  let context: unknown;
  for (
    const all of [
      zeros,
      zeros.with(7, -0),
      gaps,
      gaps.slice(1),
      Object.fromEntries(entries),
      Object.fromEntries(entries.with(7, ["__proto__", 0])),
      new Map(entries),
    ]
  ) {
    context = frozen({ all }, context);
    assert.equal(encodeValue(constantOf(all)), encodeValue(all));
  }
});

Deno.test("measuring a frozen context keeps the lengths of its texts, but not the texts", async () => {
  const context = frozen({ rows: rowsOf(100) }), text = encodeValue(context);
  const measure = () => {
    const blank = encodeValue(constantOf(context), { isBlank: true });
    assert.equal(blank.length, text.length);
  };
  const write = () => assert.equal(encodeValue(constantOf(context)), text);
  const counts = [];
  for (const work of [measure, measure, write, measure, write]) {
    counts.push(await rowsRead(work));
  }
  assert.deepEqual(counts, [100, 0, 100, 0, 0]);
});

Deno.test("what may have a state of its own stays unfrozen, and its list is no constant", () => {
  const parts = {
    instance: new (class Cart {})(),
    bytes: new Uint8Array(1),
    subclass: new (class Day extends Date {})(),
    service: { call() {} },
    getter: {
      get now() {
        return Date.now();
      },
    },
    function: () => {},
    proxy: new Proxy({ inner: {} }, {}),
    "list with toJSON": Object.assign([], { toJSON: () => 1 }),
    env,
  };
  for (const [name, part] of Object.entries(parts)) {
    const { rows, others } = frozen({
      rows: [...rowsOf(20), [part]],
      others: rowsOf(20),
    });
    assert(Object.isExtensible(part), name);
    assert(Object.isFrozen(rows[0]) && !constantOf(rows), name);
    assert(constantOf(others), name);
  }
});

Deno.test("data that is frozen, but may change or has another stored form, is no constant", () => {
  const ring: unknown[] = [];
  ring.push(ring, ring);
  let deep: unknown = [];
  for (let depth = 0; depth < 50_000; depth++) deep = [deep];
  const halfGuarded = Object.assign(new Map(), { clear() {} });
  for (
    const part of [
      Object.freeze(new Date(0)),
      Object.freeze(new Set()),
      Object.freeze(halfGuarded),
      Object.create(Map.prototype),
      { $: "date", is: 1 },
      { xstate$$type: 1, id: "child" },
      Symbol(),
      ring,
      deep,
    ]
  ) {
    const { rows } = frozen({ rows: [...rowsOf(20), part] });
    assert(Object.isFrozen(part));
    assert.equal(constantOf(rows), undefined);
  }
});

Deno.test("freezing reaches into shallowly frozen objects and the keys of maps, and keeps values equal", () => {
  const contextOf = () => ({
    shallow: Object.freeze({ inner: { at: new Date(0) } }),
    byKey: new Map([[{ id: 1 }, new Set([[1]])]]),
    format: String,
  });
  const context = frozen(contextOf());
  assert.throws(() => context.shallow.inner.at.setTime(1), /option freeze/);
  const [key, set] = [...context.byKey][0]!;
  assert([key, ...set].every(Object.isFrozen));
  assert.deepEqual(context, contextOf());
});

Deno.test("a value that is small in memory but endless as text is frozen at once, and still refused", () => {
  let tree: unknown = "leaf".repeat(10_000);
  for (let depth = 0; depth < 50; depth++) tree = [tree, tree];
  const context = frozen({ tree });
  assert.equal(constantOf(tree), undefined);
  assert.throws(() => trackedCopy({ context }), RangeError);
});

Deno.test("a caller's snapshot shares a constant context, or else its constant fields", () => {
  const copyOf = (context: unknown): any =>
    snapshotCopy({ context }, references)!.context;
  const context = { rows: rowsOf(20), small: [1] }, bytes = new Uint8Array(1);
  assert.notEqual(copyOf(context).rows, context.rows);
  assert.equal(copyOf(frozen(context)), context);

  const mixed = frozen({ ...context, bytes }), copy = copyOf(mixed);
  assert.deepEqual(Object.entries(copy), Object.entries(mixed));
  assert(copy.rows === context.rows && copy.small === context.small);
  assert.notEqual(copy.bytes, bytes);

  // The context of a reducer needn't be a record.
  assert.deepEqual(copyOf(frozen([bytes])), [bytes]);
});

Deno.test("the mirror of a frozen list knows whether it needs decoding", () => {
  const plain: unknown[] = Array(400).fill(1), one = plain.with(1, new Date(1));
  let mirror = trackedCopy({});
  for (
    const list of [plain, one, [...one, NaN], one, one.with(0, "a"), plain]
  ) {
    mirror = trackedCopy({ context: frozen({ list }) }, mirror);
    assert.equal(mirror.isPlain, list === plain);
    assert.equal(
      JSON.stringify(mirror.value),
      encodeValue({ context: { list } }),
    );
  }
  const equal = { context: frozen({ list: [...plain] }) };
  assert.equal(trackedCopy(equal, mirror), mirror);
});

Deno.test("a mirror sees a change that came between its last look and the freezing", () => {
  const context = { rows: rowsOf(20) }, before = trackedCopy({ context });
  context.rows[3].title = "changed";
  const { value } = trackedCopy({ context: frozen(context) }, before);
  assert.equal(JSON.stringify(value), encodeValue({ context }));
});

Deno.test("changedIndexes compares by identity, and lists all new places", () => {
  const same = {};
  assert.deepEqual(
    changedIndexes([same, {}, NaN, 0], [same, {}, NaN, -0, undefined]),
    [1, 3, 4],
  );
  assert.deepEqual(changedIndexes([1, 2], [1]), []);
});
