import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import pg from "pg";
import { fromSteps } from "rookery/durable";
import { counter, Fleet } from "./fleet.ts";

const add = { type: "add" };

async function setUp() {
  const fleet = new Fleet(), { node } = await fleet.start();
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
  return { node, sim: fleet.sim, durable, each };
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

Deno.test("every call refuses an unknown option, unless it is undefined", async () => {
  const { node, durable, each } = await setUp();
  const { signal } = new AbortController();
  for (const call of each({ timeoutMs: 100, signal, tx: undefined })) {
    await call();
  }
  for (const call of each({ timeout: 100 })) {
    await assert.rejects(call, {
      name: "TypeError",
      message: /unknown option "timeout"\. Use timeoutMs, signal/,
    });
  }
  await assert.rejects(durable.enqueue(add, { delay: 1 } as never), TypeError);
  assert.throws(
    () => node.host("other", counter, { colour: "red" } as never),
    /colour: unknown option/,
  );
});

Deno.test("a step may pass its arguments on as the options of a call", async () => {
  const { node, sim, durable } = await setUp();
  const pay = async (given: object): Promise<string> => {
    await durable.ask(add, given);
    await node.actor("plain").ask(add, given);
    await node.group("all").ask(add, given);
    return "paid";
  };
  node.host("order", fromSteps(({ step }) => step("pay", pay)));
  const order = node.actor("order", "1");
  await sim.settle(order.create());
  assert.equal(await sim.settle(order.result()), "paid");
});
