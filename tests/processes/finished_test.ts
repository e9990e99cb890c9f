import assert from "node:assert/strict";
import {
  type AnyMachineSnapshot,
  createMachine,
  emit,
  fromTransition,
  toPromise,
} from "xstate";
import { fromHandlers, type Node, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { jsonOfValue } from "../../src/http/bodies/value_json.ts";
import { runView } from "../../src/serve/writable.ts";
import { decodeValue } from "../../src/wire/values/decode.ts";
import { Incomplete } from "../../src/wire/values/lost_getters.ts";
import { Cluster } from "../postpone/cluster.ts";
import { scenario } from "../support/sim_scenario.ts";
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

/** Whether reading the field says that it was freed. */
function isFreed(object: unknown, key: string): boolean {
  try {
    Reflect.get(object as object, key);
    return false;
  } catch (error) {
    assert.match(String(error), /^TypeError: Cannot read .* has freed/);
    return true;
  }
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
      !isFreed((await named(name)).context, "file"),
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
    assert.deepEqual([status, value, output], ["done", "clean", expected]);
    assert(isFreed(context, "file"));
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
    for (const handle of [report, list, latest, report]) handle.stop();
    const { context, output } = await named("report");
    const { head, foot } = Object(output);
    assert.deepEqual([Object(context).file, { head, foot }], ["a.csv", small]);
    assert(isFreed(context, "result") && isFreed(output, "table"));
    assert(isFreed(await named("list"), "output"));
    assert.deepEqual((await named("latest")).output, [{}]);
  });
}

Deno.test("stop() frees a long table without measuring each row", async () => {
  await using world = await lone();
  let reads = 0;
  const row = new Proxy(
    {},
    {
      ownKeys() {
        reads++;
        return [];
      },
    },
  );
  const rows = Array.from({ length: 5_000 }, (_, n) => [n, row]);
  const table = await world.run("table", { result: Object.fromEntries(rows) });
  for (const name of "ab") await world.run(name);
  table.stop();
  assert(reads < 100, `${reads} reads`);
  assert(isFreed(await world.named("table"), "output"));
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
  const snapshot = await world.named("table");
  assert(isFreed(snapshot, "context"));
  assert.equal(snapshot.output, 7);
});

Deno.test("a small output that isn't a plain object outlasts stop()", async () => {
  await using world = await lone();
  const handle = await world.run("list", { file: padded(), result: [1, 2] });
  for (const name of "ab") await world.run(name);
  handle.stop();
  assert(!await world.isWhole("list"));
  assert.deepEqual((await world.named("list")).output, [1, 2]);
});

Deno.test("no copy lacks what was freed, on any node", async () => {
  await using world = await pair();
  const { a, b, pass, settle } = world;
  const input = { file: "a.csv", result: "x".repeat(100_000) };
  const handle = a.spawn("scan", job, { input });
  for (const name of "abc") a.spawn(name, job, { input: { file: padded() } });
  await pass(1_000);
  handle.stop();
  const copies = [
    (value: object) => ({ ...value }),
    ...[Object.entries, structuredClone, JSON.stringify, jsonOfValue],
  ] as ((value: object) => unknown)[];
  for (const node of [a, b]) {
    const scan = node.actor({ name: "scan", node: a.name });
    const last = await settle(
      new Promise<AnyMachineSnapshot>((resolve, error) =>
        scan.ref.subscribe({
          complete: () => resolve(scan.ref.getSnapshot() as never),
          error,
        })
      ),
    );
    const own = node === a ? [Object(await settle(scan.snapshot()))] : [];
    for (const snapshot of [last, ...own]) {
      assert(snapshot.matches("clean") && isFreed(snapshot, "output"));
      assert.equal(Object(snapshot.context).file, "a.csv");
      for (const copy of copies) {
        assert.throws(() => copy(snapshot), /has freed/);
        assert.throws(() => copy(Object(snapshot.context)), /context.result: /);
      }
    }
  }
});

Deno.test("a view fails only if it reads what was freed", () => {
  const output = new Incomplete({}, ["output", [], "it was freed"]);
  const snapshot = { value: "clean", output };
  assert.equal(runView(snapshot, ({ value }) => value), "clean");
  assert.throws(() => runView(snapshot, ({ output }) => !output), /was freed/);
});

Deno.test("the error of a freed field names it and its actor, also in JSON and after it was stored", async () => {
  await using world = await lone();
  const handle = await world.run("scan");
  for (const name of "ab") await world.run(name);
  handle.stop();
  const snapshot = await world.named("scan");
  const message = /^Cannot read context.file: .* actor scan .*Keep the handle/;
  assert.throws(() => Object(snapshot.context).file, { message });
  assert.throws(() => JSON.stringify(snapshot), { message });
  const proxy = new Proxy(Object(snapshot.context), {});
  assert.throws(() => JSON.stringify(proxy), { message });
  const stored = decodeValue(
    '{"$":"object","is":[["$","rookery.class"],["name","rookery.lost"],["value",{"n":1,"rookery.lost":["output",["rows"],"it has freed it"]}]]}',
  );
  assert(Object(stored).n === 1 && isFreed(stored, "rows"));
});

Deno.test("a durable actor can store a snapshot with a freed field, and use its other fields", async () => {
  await using cluster = new Cluster("durable");
  const machine = fromHandlers({
    context: { seen: undefined as unknown },
    work: {
      async read({ context, step }) {
        const scan = host.actor({ name: "scan", node: host.name });
        context.seen = (await step("read", () => scan.snapshot())).context;
      },
    },
  });
  const { host, actor } = await cluster.run(machine);
  const [scan] = ["scan", "a", "b"].map((name) =>
    host.spawn(name, job, { input: { file: padded(), result: "ann" } })
  );
  await cluster.advance(500);
  scan!.stop();
  await cluster.settle(actor.ask({ type: "read" }));
  cluster.kill(host);
  await cluster.startHost(machine);
  const { seen } = Object(
    Object(await cluster.settle(actor.snapshot())).context,
  );
  assert.equal(seen.result, "ann");
  assert(isFreed(seen, "file"));
});

scenario(
  "each field of a record with few fields that is read by name, on any node, is the actor's own or throws",
  async (seed) => {
    await using world = await pair(seed);
    const { a, b, pass, settle, cluster: { sim } } = world;
    const random = sim.host("10.0.9.9").random;
    const pick = <Item>(items: readonly Item[]) =>
      items[Math.floor(random.next() * items.length)]!;
    const long = "x".repeat(70_000), half = "h".repeat(40_000);
    const field = () =>
      pick([0, null, undefined, "a", [1], half, long, [long], { long }]);
    const value = () =>
      pick([
        () => ({ a: field(), b: field(), c: field() }),
        () => ({
          a: field(),
          get b() {
            return 1;
          },
        }),
      ])();
    const inputs = Array.from(
      { length: 6 },
      () => ({ file: field(), result: value() }),
    );
    const handles = inputs.map((input, n) => a.spawn(`${n}`, job, { input }));
    for (const name of "abc") a.spawn(name, job, { input: { file: padded() } });
    const check = (seen: unknown, own: object): void => {
      const keys = Object.keys(own).filter((key) => !isFreed(seen, key));
      for (const key of keys) {
        assert.deepEqual(Object(seen)[key], Object(own)[key]);
      }
      if (keys.length === Object.keys(own).length) return;
      assert(JSON.stringify(own).length > 65_000);
      assert.throws(() => JSON.stringify(seen), /has freed/);
    };
    await pass(500);
    for (let round = 0; round < 3; round++) {
      if (pick([true, false])) pick(handles).stop();
      else await pass(pick([1_000, 601_000]));
      for (const [n, input] of inputs.entries()) {
        const { ref } = pick([a, b]).actor({ name: `${n}`, node: a.name });
        const last = new Promise((resolve, error) =>
          ref.subscribe({ complete: () => resolve(ref.getSnapshot()), error })
        );
        const { context, output } = Object(await settle(last));
        check(context, input);
        check(output, input.result);
      }
    }
  },
  { count: 12 },
);
