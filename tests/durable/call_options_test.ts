import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { counter, Fleet } from "./fleet.ts";

const add = { type: "add" };

async function setUp() {
  const fleet = new Fleet(), { node, reported } = await fleet.start();
  const durable = node.actor("counter", "1");
  const plain = node.spawn("plain", counter, { groups: ["all"] });
  const calls: [object, string, ...unknown[]][] = [
    ...[durable, plain, node.group("all")].flatMap((handle) =>
      ["ask", "send"].map((
        method,
      ): [object, string, unknown] => [handle, method, add])
    ),
    ...["snapshot", "retry", "waiting", "schedules", "delete"].map((
      method,
    ): [object, string] => [durable, method]),
    [durable, "create", undefined],
    [Object(durable).log("any"), "read"],
    [durable, "waitFor", () => true],
    [plain, "waitFor", () => true],
    [node.group("all"), "broadcast", add],
  ];
  const each = (options: unknown) =>
    calls.map(([handle, method, ...given]) => async () =>
      await fleet.sim.settle(
        Promise.resolve(
          Reflect.get(handle, method).call(handle, ...given, options),
        ),
      )
    );
  const warnings = () =>
    [...reported("store_warning"), ...reported("distribution_warning")]
      .map((event) => /option "(\w+)"/.exec(Object(event).message)?.[1]);
  return { node, durable, each, warnings };
}

Deno.test("every call refuses a database client, whatever its option is called", async () => {
  const { node, durable, each } = await setUp();
  using sqlite = new DatabaseSync(":memory:");
  const all = [
    { client: new pg.Client() },
    { anything: new pg.Pool() },
    { timeoutMs: 100, store: sqlite },
    { on: Object.assign(() => {}, { raw() {} }) },
    {
      prisma: new Proxy({}, { get: (_, name) => name === "$queryRaw" && Date }),
    },
    { tx: (_text: string, _values: unknown[]) => {} },
    sqlite,
    Object.create({ transaction: {} }),
  ];
  for (const options of all) {
    for (const call of each(options)) {
      await assert.rejects(call, { name: "TypeError", message: /transaction/ });
    }
  }
  await assert.rejects(
    Object(durable).log("any").follow({ db: sqlite }).next(),
    /the option "db"/,
  );
  const both = { transaction: () => Promise.resolve(), db: sqlite };
  await assert.rejects(durable.create(undefined, both), /the option "db"/);
  assert.equal(await node.count("counter"), 0);
});

Deno.test("other unknown options cause one warning, and enqueue refuses them", async () => {
  const { durable, each, warnings } = await setUp();
  const { signal } = new AbortController();
  for (const call of each({ timeoutMs: 100, signal, tx: undefined })) {
    await call();
  }
  assert.deepEqual(warnings(), []);
  for (const call of each({ timeout: 100, onDone() {} })) await call();
  // Once for durable actors, and once for the others.
  assert.deepEqual(warnings(), ["timeout", "onDone", "timeout", "onDone"]);
  await assert.rejects(durable.enqueue(add, { delay: 1 } as never), TypeError);
});

Deno.test("a node warns of a limited number of names", async () => {
  const { durable, warnings } = await setUp();
  const many = Array.from({ length: 300 }, (_, at) => [`name${at}`, at]);
  await assert.rejects(
    durable.snapshot({ ...Object.fromEntries(many), timeoutMs: -1 }),
    RangeError,
  );
  assert.equal(warnings().length, 100);
});
