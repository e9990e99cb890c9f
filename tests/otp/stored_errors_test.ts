import assert from "node:assert/strict";
import { inspect } from "node:util";
import { createActor, createMachine } from "xstate";
import { Lifecycle } from "../../src/xstate/lifecycle.ts";
import { bytesOf } from "../../src/xstate/sizes.ts";

const ref = createActor(createMachine({}));

Deno.test("a stored error keeps its stack, its keys and its printed form", () => {
  const forJson = new Error("logged");
  Object.defineProperty(forJson, "stack", {
    value: forJson.stack,
    enumerable: true,
    writable: false,
  });
  const errors = [
    new TypeError("no price", { cause: new Error("no row") }),
    Object.freeze(new Error("frozen")),
    new DOMException("late", "TimeoutError"),
    Object.assign(new Error("far"), { stack: "Error: far\n    at a.js:1:1" }),
    new AggregateError([new Error("one")], "all failed"),
    forJson,
  ];
  const lifecycle = new Lifecycle(() => 0);
  for (const error of errors) {
    const forms = () => [error.stack, JSON.stringify(error), inspect(error)];
    const before = forms();
    lifecycle.record({ type: "crashed", path: "a", error }, ref);
    assert.equal(lifecycle.troubleOf("a").lastCrash?.error, error);
    assert.deepEqual(forms(), before);
  }
});

Deno.test("large errors beyond their budget become summaries, the oldest first", () => {
  const lifecycle = new Lifecycle(() => 0);
  const large = () =>
    Object.assign(new RangeError("502", { cause: "x".repeat(3e6) }), {
      status: 502,
      code: "BAD_GATEWAY",
    });
  const thrown = [new Error("small"), ...Array.from({ length: 5 }, large)];
  for (const [at, path] of [..."abcdec"].entries()) {
    lifecycle.record({ type: "crashed", path, error: thrown[at] }, ref);
  }
  const stored = lifecycle.recent().map((it) => "error" in it && it.error);
  assert.deepEqual(
    stored.map((error, at) => error === thrown[at]),
    [true, false, false, true, true, true],
  );
  const { name, message, stack, cause, code, status } = Object(stored[1]);
  assert.deepEqual([code, status], ["BAD_GATEWAY", 502]);
  assert.deepEqual([name, message], ["RangeError", "502"]);
  assert.equal(stack?.slice(0, 500), thrown[1]!.stack?.slice(0, 500));
  assert.match(cause, /^x{1000}…x{1000}$/);
  assert.equal(lifecycle.troubleOf("b").lastCrash?.error, stored[1]);
  assert.equal(lifecycle.troubleOf("c").lastCrash?.error, thrown[5]);
});

Deno.test("a megabyte is recognised in any shape", () => {
  const text = "x".repeat(1e6), line = text.slice(0, 200);
  const rows = Array.from({ length: 5_000 }, () => ({ line }));
  const shapes = {
    text,
    rows,
    bytes: new Uint8Array(1e6),
    blob: new Blob([text]),
    set: new Set(rows),
    map: new Map(rows.entries()),
    table: { ...rows },
    instance: new (class {
      readonly text = text;
    })(),
    child: createActor(createMachine({ context: () => ({ text }) })),
  };
  for (const [name, value] of Object.entries(shapes)) {
    const bytes = bytesOf({ value });
    assert(bytes >= 1e6 && bytes < 2e6, `${name}: ${bytes}`);
  }
});

Deno.test("an object that many rows refer to counts once", () => {
  const source = { text: "x".repeat(1e6) };
  const rows = Array.from({ length: 5_000 }, (_, at) => ({ at, source }));
  const bytes = bytesOf(rows);
  assert(bytes >= 1e6 && bytes < 2e6, `${bytes}`);
});

Deno.test("an estimate calls no getter, and stops at cycles, actors and revoked proxies", () => {
  const { proxy, revoke } = Proxy.revocable({}, {});
  revoke();
  const values: unknown[] = [proxy, ref, {
    get text() {
      return "x".repeat(1e6);
    },
  }];
  values.push(values);
  assert(bytesOf(values) < 500);
});
