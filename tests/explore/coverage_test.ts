/**
 * The summary's lines about transitions that no run has taken.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createActor, raise } from "xstate";
import { fromSteps } from "../../src/durable/mod.ts";
import { Coverage } from "../../src/explore/coverage.ts";
import { Run, type Test } from "../../src/explore/run.ts";
import { SeededRandom } from "../../src/sim/mod.ts";
import { scenario } from "../support/sim_scenario.ts";
import { machine, outputOf, shop, testOf } from "./shop.ts";

async function linesOf(...tests: Test[]): Promise<string[]> {
  const coverage = new Coverage();
  for (const test of tests) {
    const run = await new Run({ seed: 1, faults: [] }, 120_000).play(test);
    assert.ifError(run.failure?.error);
    coverage.add(run.uses);
  }
  return coverage.lines();
}

/** Hosts a machine, or spawns it if `options` is null, and sends it events. */
function sending(
  logic: unknown,
  types: string[],
  { options = {} as object | null, name = "order", key = "1" } = {},
): Test {
  return testOf((node) => {
    if (options) node.host(name, logic, options);
    else node.spawn(name, logic);
  }, async ({ request, eventually }) => {
    for (const type of types) {
      await request((node) =>
        node.actor(name, options ? key : undefined).send({ type })
      );
    }
    await eventually(() => {});
  });
}

const order = (on: object, id?: string) =>
  machine({ id, initial: "open", states: { open: { on }, a: {}, b: {} } });

Deno.test("the summary lists what only a missing fault would reach", async () => {
  const test = shop({ isFixed: true });
  assert.match(
    await outputOf(test, { runs: 1, faults: ["pause"] }),
    /\n {2}Never taken in order \(2 of 4\): paying failed in paying → waiting; after 2 s in waiting → paying$/,
  );
  const replay = "seed 1; drop this 1ms after call bank #1";
  assert.doesNotMatch(await outputOf(test, { runs: 1, replay }), /Never/);
});

for (const id of ["order", undefined]) {
  Deno.test(`versions with the id ${id} share a line, which lists what neither took`, async () => {
    const on = { pay: "a", cancel: "b" };
    assert.deepEqual(
      await linesOf(
        sending(order(on, id), ["pay"]),
        sending(order({ ...on, hold: "b" }, id), ["cancel"], { key: "2/x" }),
      ),
      ["Never taken in order (1 of 3): hold in open → b"],
    );
  });
}

Deno.test("machines without an id are told apart by their actors", async () => {
  const small = order({ pay: "a", cancel: "b" });
  assert.deepEqual(
    await linesOf(
      sending(small, ["pay"], { name: "first" }),
      sending(small, ["pay"], { name: "second" }),
      sending(order({ pay: "a", hold: "b" }), ["other"], { name: "second" }),
    ),
    [
      "Never taken in first (1 of 2): cancel in open → b",
      "Never taken in second (1 of 2): hold in open → b",
    ],
  );
});

Deno.test("transitions that would read alike are told apart", async () => {
  const above = (n: number) => ({ guard: () => n > 1, target: "a" });
  const logic = machine({
    initial: "open",
    on: { pay: ".open" },
    states: { open: { on: { pay: [above(1), above(2)] } }, a: {} },
  });
  assert.match(
    (await linesOf(sending(logic, ["pay"]))).join(),
    /\(2 of 3\): pay → open \(at the root\); pay in open if .* → a #1$/,
  );
});

Deno.test("regions may share an event that their machine raises as it starts", async () => {
  const region = () => ({
    initial: "a",
    states: { a: { on: { go: "b" } }, b: { on: { back: "a" } } },
  });
  const logic = machine({
    type: "parallel",
    entry: raise({ type: "go" }),
    states: { left: region(), right: region() },
  });
  assert.deepEqual(await linesOf(sending(logic, [], { options: null })), [
    "Never taken in order (2 of 4): back in left.b → left.a; back in right.b → right.a",
  ]);
});

Deno.test("a workflow has no line, since its machine isn't the user's", async () => {
  const test = testOf((node) => {
    node.host("flow", fromSteps(() => new Promise(() => {})));
  }, async ({ request, eventually }) => {
    await request((node) => node.actor("flow", "1").create());
    await eventually(() => {});
  });
  assert.deepEqual(await linesOf(test), []);
});

Deno.test("many large machines take a few short lines", async () => {
  const on = Object.fromEntries(
    Array.from({ length: 200 }, (_, at) => [`event${at}`, "a"]),
  );
  const test = testOf((node) => {
    for (let at = 0; at < 30; at++) node.spawn(`m${at}`, order(on, `m${at}`));
  }, ({ eventually }) => eventually(() => {}));
  const lines = await linesOf(test);
  assert.equal(lines.length, 9);
  assert.match(lines[0]!, /^Never taken in m0 \(200 of 200\): .{99,200}; …$/);
  assert.match(lines[8]!, /^Further machines.*: 22$/);
});

/**
 * Builds a random machine with regions, `always` and `raise`. Each transition has a guard whose name identifies it, and an
 * action that adds this name to `taken`. The later version lacks some transitions.
 */
function randomMachine(seed: number, isLater: boolean, taken: Set<string>) {
  const random = new SeededRandom(seed);
  const pick = <T>(items: T[]): T =>
    items[Math.floor(random.next() * items.length)]!;
  const guards: Record<string, unknown> = {}, states: any[] = [];
  const stateOf = (depth: number): any => {
    const state: any = { id: `s${states.length}`, on: {} };
    states.push(state);
    if (depth === 2 || depth === 1 && random.next() < 0.3) return state;
    state.states = { x: stateOf(depth + 1), y: stateOf(depth + 1) };
    const isParallel = random.next() < 0.6;
    return Object.assign(
      state,
      isParallel ? { type: "parallel" } : { initial: "x" },
    );
  };
  const root = stateOf(0);
  for (let at = 0; at < 12; at++) {
    const name = `g${at}`, source = pick(states.slice(1));
    const type = pick([..."aabbc", ""]), divisor = pick([1, 1, 2, 3]);
    const transition = {
      guard: name,
      target: pick([undefined, ...states.slice(1).map(({ id }) => `#${id}`)]),
      actions: [
        assign(({ context }) => ({ n: context.n + 1 })),
        () => taken.add(name),
        ...random.next() < 0.2 ? [raise({ type: pick([..."abc"]) })] : [],
      ],
    };
    if (isLater && at % 4 === 0) continue;
    // The limit ends all cycles.
    guards[name] = ({ context: { n } }: any) => n < 30 && n % divisor === 0;
    (type ? source.on[type] ??= [] : source.always ??= []).push(transition);
  }
  return machine({ ...root, context: { n: 0 } }).provide({ guards });
}

scenario("the untaken transitions are those of plain XState", async (seed) => {
  const random = new SeededRandom(seed), kinds = [null, {}, { store: false }];
  for (const [at, options] of kinds.entries()) {
    const taken = new Set<string>(), tests: Test[] = [];
    for (const isLater of [false, true]) {
      const types = [1, 2, 3, 4].map(() =>
        "abc"[Math.floor(random.next() * 3)]!
      );
      const plain = createActor(randomMachine(seed + at, isLater, taken))
        .start();
      for (const type of types) plain.send({ type });
      const logic = randomMachine(seed + at, isLater, new Set());
      tests.push(sending(logic, types, { options }));
    }
    const [line = "(0 of 12)", ...others] = await linesOf(...tests);
    assert.deepEqual(others, []);
    assert(
      line.includes(`(${12 - taken.size} of 12)`),
      `${line}, ${[...taken]}`,
    );
    for (const name of line.match(/\bg\d+/g) ?? []) {
      assert(!taken.has(name), line);
    }
  }
}, { count: 64 });

Deno.test("a transition on a wrong guess that an actor is new doesn't count", async () => {
  const logic = order({ pay: "a", cancel: "b" });
  const test = testOf((node) => void node.host("order", logic), async (it) => {
    const send = (key: number, type: string, on: string) =>
      it.request((node) => node.actor("order", `${key}`).ask({ type }), { on });
    // After many new actors, a node no longer reads before its first write.
    for (let key = 1; key <= 20; key++) await send(key, "pay", "b");
    await send(0, "pay", "a");
    await assert.rejects(send(0, "cancel", "b"), /ignores/);
    await it.eventually(() => {});
  }, ["a", "b"]);
  assert.deepEqual(await linesOf(test), [
    "Never taken in order (1 of 2): cancel in open → b",
  ]);
});
