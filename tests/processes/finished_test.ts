import assert from "node:assert/strict";
import { createMachine, emit, fromTransition, toPromise } from "xstate";
import { type Node, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { pair } from "../support/typed_pair.ts";

interface Job {
  readonly file?: unknown;
  readonly result?: unknown;
}

const job = createMachine({
  types: { input: {} as Job, context: {} as Job },
  context: ({ input }) => input,
  initial: "busy",
  states: {
    busy: { after: { 500: "clean" } },
    clean: { type: "final", entry: emit({ type: "scanned" }) },
  },
  output: ({ context }) => context.result ?? 7,
});

/** Counts as 20 MB, so that two fit into the budget, but is cheap to send. */
function padded(): object {
  const value = Array(1_000).fill("x".repeat(20_000));
  return Object.defineProperty({}, "padding", { value });
}

async function lone() {
  const sim = simulation({ seed: 1 });
  const node: Node = await sim.settle(
    startNode({ topologies: {} }, sim.host("10.0.0.1")),
  );
  const named = (name: string) =>
    sim.settle(node.actor({ name, node: node.name }).snapshot());
  return {
    sim,
    node,
    named,
    isWhole: async (name: string) =>
      "file" in Object((await named(name)).context),
    async run(name: string, input: Job = { file: padded() }) {
      const handle = node.spawn(name, job, { input });
      await sim.advanceAsync(500);
      return handle;
    },
    [Symbol.asyncDispose]: () => sim.settle(node.stop()),
  };
}

Deno.test("after ten minutes, large finished actors beyond the budget lose only the large fields of their context", async () => {
  await using world = await lone();
  const { sim, run, named, isWhole } = world;
  await run("small", { file: "x" });
  await run("report", { file: "x".repeat(1e5), result: padded() });
  const handle = await run("a");
  for (const name of "bc") await run(name);
  await sim.advanceAsync(590_000);
  assert(await isWhole("report"));
  await sim.advanceAsync(20_000);
  for (const [name, expected] of [["a", 7], ["report", {}]] as const) {
    const { status, value, context, output } = await named(name);
    assert.deepEqual([status, value, context, output], [
      "done",
      "clean",
      {},
      expected,
    ]);
  }
  await sim.advanceAsync(86_400_000);
  for (const name of ["small", "b", "c"]) assert(await isWhole(name), name);
  assert.deepEqual((await sim.settle(handle.snapshot())).context, { file: {} });
});

for (const ageMs of [0, 86_400_000]) {
  Deno.test(`a large output stays until stop() after ${ageMs} ms, and small fields outlast that`, async () => {
    await using world = await lone();
    const { sim, run, named } = world;
    const small = { head: "h".repeat(40_000), foot: "f".repeat(40_000) };
    const result = { ...small, table: padded() };
    const report = await run("report", { file: "a.csv", result });
    const list = await run("list", { result: [padded()] });
    await run("a");
    const latest = await run("latest", { result: [padded()] });
    await sim.advanceAsync(ageMs);
    assert.deepEqual((await named("report")).output, result);
    for (const handle of [report, list, latest]) handle.stop();
    const { context, output } = await named("report");
    assert.deepEqual([context, output], [{ file: "a.csv" }, small]);
    assert.equal((await named("list")).output, undefined);
    assert.deepEqual((await named("latest")).output, [{}]);
  });
}

Deno.test("stop() frees a long table without measuring each row", async () => {
  await using world = await lone();
  let reads = 0;
  const row = new Proxy({}, {
    ownKeys() {
      reads++;
      return [];
    },
  });
  const rows = Array.from({ length: 5_000 }, (_, n) => [n, row]);
  const table = await world.run("table", { result: Object.fromEntries(rows) });
  for (const name of "ab") await world.run(name);
  table.stop();
  assert(reads < 100, `${reads} reads`);
  assert.equal((await world.named("table")).output, undefined);
});

Deno.test("stop() frees a large finished actor at once, but not a later one with its name", async () => {
  await using world = await lone();
  const { sim, node, run, isWhole } = world;
  const earlier = await run("a"), later = await run("a");
  for (const name of "bcd") await run(name);
  earlier.stop();
  assert(await isWhole("a"));
  later.stop();
  assert(!await isWhole("a"));
  await sim.settle(node.stop());
  await sim.advanceAsync(5_000);
  assert.equal(sim.clock.timersWaiting, 0);
});

Deno.test("a shared table and a reused name count only once", async () => {
  await using world = await lone();
  const file = padded();
  for (const name of "abcd") await world.run(name, { file });
  for (const name of "eee") await world.run(name);
  await world.sim.advanceAsync(86_400_000);
  for (const name of "abcde") assert(await world.isWhole(name), name);
});

Deno.test("the latest 1,024 finished actors answer by name", async () => {
  await using world = await lone();
  for (let n = 0; n <= 1_024; n++) world.node.spawn(`${n}`, job, { input: {} });
  await world.sim.advanceAsync(500);
  await assert.rejects(world.named("0"), { code: "noproc" });
  assert.equal((await world.named("1")).output, 7);
});

Deno.test("another node gets the last event of a finished actor, and its output minutes later", async () => {
  await using world = await pair();
  const { a, b, pass, settle } = world;
  const refs: Parameters<typeof toPromise>[0][] = [], seen: string[] = [];
  b.spawn(
    "list",
    fromTransition((_, event) => refs.push(Object(event).job), 0),
  );
  await pass(100);
  for (const name of "abc") {
    const { ref } = a.spawn(name, job, { input: { file: padded() } });
    a.actor("list").send({ type: "started", job: ref });
  }
  b.actor({ name: "a", node: a.name }).on(
    "scanned",
    () => seen.push("scanned"),
  );
  await pass(120_000);
  assert.deepEqual(seen, ["scanned"]);
  assert.equal(await settle(toPromise(refs[0]!)), 7);
});

Deno.test("a table of many small rows is freed like one large field", async () => {
  await using world = await lone();
  const rows = Array.from({ length: 1_000 }, (_, n) => [n, "x".repeat(1_000)]);
  await world.run("table", Object.fromEntries(rows));
  for (const name of "ab") await world.run(name);
  await world.sim.advanceAsync(610_000);
  const { context, output } = await world.named("table");
  assert.deepEqual([typeof context, output], ["undefined", 7]);
});

Deno.test("a small output that isn't a plain object outlasts stop()", async () => {
  await using world = await lone();
  const handle = await world.run("list", { file: padded(), result: [1, 2] });
  for (const name of "ab") await world.run(name);
  handle.stop();
  assert(!await world.isWhole("list"));
  assert.deepEqual((await world.named("list")).output, [1, 2]);
});

Deno.test("only a read by name that lacks freed fields warns, once for each actor", async () => {
  await using world = await lone();
  const { sim, node, run, named } = world, warnings: string[] = [];
  node.events.subscribe((event) => {
    if (event.type === "distribution_warning") {
      warnings.push(`${event.reason}: ${event.message}`);
    }
  });
  const handle = await run("scan");
  const small = "x".repeat(40_000);
  await run("halves", { file: small, result: `${small}y` });
  for (const name of "abc") await run(name);
  await sim.advanceAsync(610_000);
  handle.stop();
  await sim.settle(handle.snapshot());
  for (const name of ["halves", "c"]) await named(name);
  assert.equal(warnings.length, 0);
  await named("scan");
  await named("scan");
  assert.equal(warnings.length, 1);
  assert.match(warnings[0]!, /^freed_fields: .* scan .*Keep the handle/);
});
