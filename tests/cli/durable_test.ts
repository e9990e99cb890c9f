import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { postpone, startNode } from "rookery";
import { assign, createMachine, fromPromise, setup } from "xstate";
import { fromDurable, fromSteps, SqliteStore } from "rookery/durable";
import { stepLines } from "../../src/cli/step_lines.ts";
import type { Waiting } from "../../src/api/durable_waiting.ts";
import type { Append } from "../../src/ports/store.ts";
import { appendOf } from "../durable/append_of.ts";
import { World } from "../durable/world.ts";
import { eventually } from "../support/eventually.ts";
import { ran } from "./client_world.ts";
import { isWindows } from "../support/system.ts";

const order = createMachine({
  id: "order",
  initial: "open",
  on: { NOTE: { actions: () => {} } },
  states: {
    open: { on: { PAY: "paying", CANCEL: "cancelled" } },
    paying: {
      invoke: {
        src: fromPromise(() => Promise.reject(new Error("no bank"))),
      },
    },
    cancelled: { type: "final" },
  },
});
const cart = createMachine({ id: "cart", on: { ADD: { actions: () => {} } } });

let shop: Promise<World> | undefined;

/** A SQLite file with 30 orders, of which 2 are parked and 1 is cancelled, and a cart. */
async function storeFile() {
  return await fileOf(await (shop ??= worldWithOrders()));
}

async function worldWithOrders(): Promise<World> {
  const world = new World();
  const node = world.start("a", [order, cart]);
  const ask = (id: string, type: string) =>
    world.settle(node.ask(id, { type }));
  for (let key = 10; key < 40; key++) await ask(`order/${key}`, "NOTE");
  for (const key of [11, 12]) await ask(`order/${key}`, "PAY");
  await ask("order/13", "CANCEL");
  await ask("cart/1", "ADD");
  await world.pass(600_000);
  return world;
}

async function fileOf(world: World) {
  const folder = await Deno.makeTempDir();
  const file = `${folder}/a.db`;
  const store = new SqliteStore(file);
  await store.open();
  const rows = await world.store.list({ limit: 99 });
  await store.append(
    await Promise.all(rows.map(async ({ id, ...row }): Promise<Append> => {
      const history = await world.store.history(id, { limit: 99 });
      const { state } = (await world.store.load(id))!;
      return {
        ...row,
        id,
        seq: 0,
        state,
        steps: history.toReversed(),
        commit: undefined,
      };
    })),
  );
  await store[Symbol.asyncDispose]();
  return {
    file,
    run: (...args: readonly string[]) =>
      ran(
        ["durable", ...args, "--store", file],
        () => Promise.reject(new Error("unexpected request")),
      ),
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}

/** Runs `work` while each append is refused, as if others always wrote first. */
async function whileBusy<Value>(work: () => Promise<Value>): Promise<Value> {
  const { prototype } = SqliteStore, { append } = prototype;
  prototype.append = (rows) => Promise.resolve(rows.map(() => false));
  try {
    return await work();
  } finally {
    prototype.append = append;
  }
}

Deno.test("durable commands take a type as top prints it, but delete doesn't", async () => {
  await using store = await storeFile();
  const output = async (...args: string[]) =>
    (await store.run(...args)).out.join("\n");
  assert.match(await output("list", "cart/*"), /^cart\/1 /m);
  assert.match(await output("counts", "cart/*"), /^cart +active/m);
  assert.match(await output("retry", "--all", "order/*"), /^2 of 2 actors/);
  await store.run("delete", "cart/*");
  assert.match(await output("list", "cart"), /^cart\/1 /m);
});

Deno.test("durable list prints pages that fit a terminal", async () => {
  await using store = await storeFile();
  const { code, out } = await store.run("list", "order");
  assert.equal(code, 0);
  assert.match(out[0]!, /^ACTOR +STATUS +STATE +CHANGED +NEXT$/);
  assert.match(out[2]!, /^order\/11 +parked +paying +\d+ \w+ ago +no bank$/);
  assert.equal(out.length, 22);
  assert(out.every(({ length }) => length < 80));
  assert.equal(out.at(-1), "Next page: --after order/29");
  const next = await store.run("list", "order", "--after", "order/29");
  assert.match(next.out[1]!, /^order\/30 +active +open +\d+ \w+ ago$/);
  assert.equal(next.out.length, 11);

  const idsOf = async (...args: readonly string[]) => {
    const { out } = await store.run("list", "--json", ...args);
    return JSON.parse(out.join("")).map(({ id }: { id: string }) => id);
  };
  assert.deepEqual(await idsOf("--status", "parked"), ["order/11", "order/12"]);
  assert.deepEqual(await idsOf("--state", "cancelled"), ["order/13"]);
  assert.deepEqual(await idsOf("--key", "1", "--limit", "2"), [
    "cart/1",
    "order/10",
  ]);
  const wrong = await store.run("list", "--status", "dead");
  assert.deepEqual(
    [wrong.code, wrong.err],
    [2, 'error: Unknown status "dead". Use active, done or parked'],
  );
});

Deno.test("durable list shows the postponed events and owed replies of actors that only wait for an event", async () => {
  const keep = assign(({ event }) => ({ caller: event.reply }));
  const seat = createMachine({
    id: "seat",
    on: { HOLD: postpone, WATCH: { actions: keep } },
  });
  const world = new World(), node = world.start("a", [seat]);
  node.ask("seat/1", { type: "HOLD" }).catch(() => {});
  node.ask("seat/2", { type: "WATCH" }).catch(() => {});
  await world.pass(1_000);
  await using store = await fileOf(world);
  const { out } = await store.run("list");
  assert.match(out[1]!, /^seat\/1 .*Postponed events: 1/);
  assert.match(out[2]!, /^seat\/2 .*Owed replies: 1/);
});

Deno.test("durable counts and history show what happened", async () => {
  await using store = await storeFile();
  const counts = await store.run("counts");
  assert.deepEqual(counts.out.map((line) => line.split(/ +/).join(" ")), [
    "TYPE STATUS STATE ACTORS",
    "cart active 1",
    "order active open 27",
    "order parked paying 2",
    "order done cancelled 1",
  ]);
  const { out } = await store.run("history", "order/11");
  assert.equal(out[0], "Parked: no bank");
  assert.match(out[1]!, /^NUMBER +TIME +STATE +EVENT$/);
  assert.match(
    out[2]!,
    /^13 .*"rookery.parked","error":"no bank","attempt":10/,
  );
  assert.match(out[12]!, /^3 +\S+Z +paying +\{"type":"PAY"\}$/);
  assert.match(out[14]!, /^1 +\S+Z +open +\{"type":"xstate.init"\}$/);
  const unknown = await store.run("history", "order/1");
  assert.deepEqual(
    [unknown.code, unknown.err],
    [1, "error: order/1 has no history"],
  );
});

Deno.test("durable why explains a pause after crashes, and retry ends it", async () => {
  const world = new World();
  await world.settle(
    world.start("a", [order]).ask("order/1", { type: "NOTE" }),
  );
  const record = JSON.parse((await world.store.load("order/1"))!.state);
  const dueAtMs = Date.now() + 300_000;
  record.bookkeeping.recoveries = { count: 15, blame: 0, resumeAtMs: dueAtMs };
  const paused = { state: JSON.stringify(record), dueAtMs };
  await world.store.append(
    ["order/2", "order/3", "cart/1"].map((id) => appendOf(id, paused)),
  );
  await using store = await fileOf(world);
  const why = async () => (await store.run("why", "order/2")).out.join(" ");
  assert.match(await why(), /Pauses its work .* died\s+15\s+times/);
  assert.deepEqual((await store.run("retry", "order/2")).out, [
    "1 of 1 actors",
  ]);
  assert.doesNotMatch(await why(), /Pauses/);
  for (const option of ["--step", "--accept"]) {
    const named = await store.run("retry", "--all", "order", option, "pay");
    assert.deepEqual([named.code, named.out], [0, ["0 of 0 actors"]]);
  }
  const all = await store.run("retry", "--all", "order", "--json");
  assert.deepEqual([all.code, all.out], [0, ['["order/3"]']]);
});

for (const status of ["active", "parked"] as const) {
  Deno.test(`durable retry --all goes on after unreadable states of ${status} actors`, async () => {
    await using store = await storeFile();
    await using writer = new SqliteStore(store.file);
    await writer.open();
    const isParked = status === "parked", dueAtMs = isParked ? null : 1;
    await writer.append(
      ["c2VhbGVk", '{"sealed":"c2VhbGVk"}', "null"].map((state, n) =>
        appendOf(`order/0${n}`, { state, status, dueAtMs })
      ),
    );
    const { code, out, err } = await store.run("retry", "--all", "order");
    const expected = isParked ? [1, "2 of 5 actors"] : [0, "2 of 2 actors"];
    assert.deepEqual([code, ...out], expected);
    assert.equal(err.match(/order\/0\d can't be read/g)?.length, 3);
  });
}

Deno.test("durable retry lets parked actors continue, and delete deletes those that aren't too busy", async () => {
  await using store = await storeFile();
  const one = await store.run("retry", "order/10", "order/11");
  assert.deepEqual(
    [one.code, one.out, one.err],
    [1, ["1 of 2 actors"], "error: order/10 is not parked"],
  );
  const all = await store.run("retry", "--all", "order", "--json");
  assert.deepEqual([all.code, all.out], [0, ['["order/12"]']]);
  const { out } = await store.run("list", "order", "--state", "paying");
  assert.match(
    out[1]!,
    /^order\/11 +active +paying +\d+ \w+ ago +Waits for a node/,
  );

  const busy = await whileBusy(() => store.run("delete", "order/11"));
  assert.deepEqual(
    [busy.code, busy.out, busy.err],
    [1, ["0 of 1 actors"], "error: order/11 is too busy. Try again"],
  );
  const deleted = await store.run("delete", "order/11", "order/12");
  assert.deepEqual([deleted.code, deleted.out], [0, ["2 of 2 actors"]]);
  const again = await store.run("delete", "order/11");
  assert.deepEqual(
    [again.code, again.err],
    [1, "error: order/11 doesn't exist"],
  );
  assert.equal((await store.run("retry")).code, 2);
});

Deno.test("durable why and delete reach the descendants without a node, and delete fails unless all are gone", async () => {
  const below = (type: string) => ({ actors: { below: fromDurable(type) } });
  const world = new World(), invoke = { src: "below" };
  const node = world.start("a", [
    createMachine(
      { id: "top", invoke, on: { any: { actions: () => {} } } },
      below("middle"),
    ),
    createMachine({ id: "middle", invoke }, below("cart")),
    cart,
  ]);
  await world.settle(node.ask("top/1", { type: "any" }));
  await world.pass(5_000);
  await using store = await fileOf(world);
  const counts = async () =>
    (await store.run("list", "cart")).out.filter((line) =>
      line.startsWith("cart/")
    ).length;
  assert.equal(await counts(), 1);
  assert.match(
    (await store.run("why", "top/1")).out[0]!,
    /Stuck at middle\/\S+ No node hosts middle$/,
  );
  const database = new DatabaseSync(store.file);
  database.exec("UPDATE durable_actor SET id = id || '!' WHERE type = 'cart'");
  const failed = await store.run("delete", "top/1");
  assert.deepEqual([failed.code, failed.out], [1, ["0 of 1 actors"]]);
  assert.match(failed.err, /its descendant cart\/\S+ is not in this store/);
  database.exec("UPDATE durable_actor SET id = rtrim(id, '!')");
  database.close();
  assert.deepEqual((await store.run("delete", "top/1")).out, ["1 of 1 actors"]);
  assert.equal(await counts(), 0);
  assert.match((await store.run("delete", "top/1")).err, /doesn't exist/);
});

Deno.test("commands take the short name of a child, and tables don't call a parked function running", async () => {
  const folder = await Deno.makeTempDir(), file = `${folder}/a.db`;
  await using undo = new AsyncDisposableStack();
  undo.defer(() => Deno.remove(folder, { recursive: true }));
  const node = await startNode({ topologies: {}, durable: { store: file } });
  undo.defer(() => node.stop());
  const fail = () => Promise.reject(new Error("busy"));
  const work = { ship: { attempts: 1 } }, invoke = { src: "ship" } as const;
  node.host("ship", fromSteps(({ step }) => step("mail", fail)), { work });
  node.host(
    "top",
    createMachine({ invoke }, { actors: { ship: fromDurable("ship") } }),
  );
  node.host(
    "own",
    setup({ actors: { ship: fromPromise(fail) } })
      .createMachine({ initial: "running", states: { running: { invoke } } }),
    { work },
  );
  for (const type of ["top", "own"]) await node.actor(type, "1").create();
  await eventually(async () => {
    for (const type of ["ship", "own"]) {
      assert.equal(await node.count(type, { status: "parked" }), 1);
    }
  });
  await node.stop();
  const run = (...args: readonly string[]) =>
    ran(["durable", ...args, "--store", file], fail);
  const [{ id, state }] = JSON.parse(
    (await run("list", "ship", "--json")).out[0]!,
  );
  const key = id.slice(-36, -28), name = `ship/${key}`;
  assert.equal(state, "running");
  assert.match(
    (await run("list", "ship", "--key", key)).out[1]!,
    /^ship\S+ +parked +(now|\d+ s ago) +busy$/,
  );
  assert.match((await run("list", "own")).out[1]!, /parked +running/);
  assert.deepEqual(
    (await run("counts")).out.slice(1, 3).map((line) => line.split(/ +/)),
    [["own", "parked", "running", "1"], ["ship", "parked", "1"]],
  );
  assert.match((await run("why", name)).out[0]!, /^Parked .*busy/);
  assert.match((await run("history", name)).out[0]!, /^Parked: busy/);
  assert.match(
    (await run("why", "ship/00000000")).err,
    /00000000 doesn't exist/,
  );

  const add = async (id: string) => {
    await using store = new SqliteStore(file);
    await store.open();
    await store.append([
      appendOf(id, { state: (await store.load("top/1"))!.state }),
    ]);
  };
  assert.deepEqual((await run("retry", name, "--json")).out, [`["${id}"]`]);
  await add(`${id}0`);
  const unclear = await run("delete", name);
  assert.equal(unclear.code, 2);
  assert.match(unclear.err, /fits several actors/);
  await add(name);
  assert.match((await run("why", name)).out[0]!, /^Waits for its child/);
  assert.match(
    (await run("list", "--key", key)).out[1]!,
    new RegExp(`^${name} `),
  );
});

Deno.test("durable check finds the actors that a new version can't continue", async () => {
  await using store = await storeFile();
  const check = async (module: string) => {
    const url = new URL(module, import.meta.url);
    const { code, out } = await store.run("check", fileURLToPath(url));
    return { code, text: out.join("\n").replace(fileURLToPath(url), module) };
  };
  assert.deepEqual(await check("durable_machines.ts"), {
    code: 1,
    text: `order: 3 of 30 don't fit
  The state "paying" no longer exists in "order"
    2: order/11, order/12
  The actor "xstate.invoke.0.order.paying" of the child "0.order.paying" is gone
    2: order/11, order/12
  The state "cancelled" no longer exists in "order"
    1: order/13
Not in durable_machines.ts: cart`,
  });
  assert.deepEqual(await check("durable_hosting.ts"), {
    code: 0,
    text: `order: 30 fit
Not in durable_hosting.ts: cart`,
  });
  const { code, err } = await store.run("check", "deno.json");
  assert.equal(code, 2);
  assert.match(err, /^error: Cannot use deno\.json: /);
});

Deno.test("durable check lists what actors will start, and --wake makes them due", async () => {
  await using store = await storeFile();
  const module = fileURLToPath(new URL("durable_added.ts", import.meta.url));
  const due = async (): Promise<string[]> => {
    await using opened = new SqliteStore(store.file);
    await opened.open();
    return (await opened.due(Date.now(), 99)).map(({ id }) => id);
  };
  const { code, out } = await store.run("check", module);
  assert.deepEqual(
    [code, ...out.slice(0, 4)],
    [
      0,
      "cart: 1 fit",
      "cart: these continue when they are loaded. After you deploy, run this with --wake",
      '  The new delay "5000" of "cart" starts',
      "    1: cart/1",
    ],
  );
  assert.deepEqual(await due(), []);
  assert.equal((await store.run("check", module, "--wake")).code, 0);
  assert.deepEqual(await due(), ["cart/1"]);
});

Deno.test("a missing store is an error, and no file is created", async () => {
  const { code, err } = await ran(
    ["durable", "list", "--store", "/nowhere/a.db"],
    () => Promise.reject(new Error("unexpected request")),
  );
  assert.deepEqual([code, err], [2, "error: There is no file /nowhere/a.db"]);
});

Deno.test("durable why says what an actor waits for, and with a module whether it fits", async () => {
  await using store = await storeFile();
  assert.deepEqual((await store.run("why", "order/10")).out, [
    "Waits for an event",
  ]);
  assert.deepEqual((await store.run("why", "order/11")).out, [
    'Parked until you retry it, after attempt 10 of "paying" failed: no bank',
  ]);
  const module = `${store.file}.ts`;
  await Deno.writeTextFile(
    module,
    `import { createMachine } from "xstate";
export const order = createMachine({ initial: "new", states: { new: {} } });`,
  );
  const { out } = await store.run("why", "order/10", module, "--json");
  assert.equal(JSON.parse(out.join("")).for, "version");
  const other = await store.run("why", "cart/1", module);
  assert.deepEqual(
    [other.code, other.err],
    [2, `error: ${module} has no machine for cart`],
  );
  assert.equal((await store.run("why", "order/99")).code, 1);
  assert.equal((await store.run("why", "order")).code, 2);
});

Deno.test("durable list quotes the key of the next page for a shell", async () => {
  await using store = await storeFile();
  await using writer = new SqliteStore(store.file);
  await writer.open();
  const { state } = (await writer.load("cart/1"))!;
  await writer.append([appendOf("note/a\x1b[31m b\nc", { state })]);
  const { out } = await store.run("list", "note", "--limit", "1");
  assert.equal(
    out.at(-1),
    isWindows
      ? String.raw`Next page: --after "note/a\u001b[31m b\u000ac"`
      : String.raw`Next page: --after $'note/a\x1b[31m b\x0ac'`,
  );
});

Deno.test("steps that can't be read are shown as one line with the reason", () => {
  assert.deepEqual(stepLines({ stepsError: "disk I/O error" } as Waiting), [
    "Its steps can't be read: disk I/O error",
  ]);
});

Deno.test("durable check --all fails if the module lacks a stored type", async () => {
  await using store = await storeFile();
  const file = fileURLToPath(new URL("durable_hosting.ts", import.meta.url));
  assert.equal((await store.run("check", file, "--all")).code, 1);
  await store.run("delete", "cart/1");
  assert.equal((await store.run("check", file, "--all")).code, 0);
});

Deno.test("the caller of a parked actor gets the password in its error, and the commands hide it", async () => {
  const error = new Error("amqp://app:hunter2@queue");
  const src = fromPromise(() => Promise.reject(error));
  const world = new World();
  const node = world.start("a", [
    createMachine({
      id: "job",
      invoke: { src },
      on: { GO: { actions: () => {} } },
    }),
  ]);
  const ask = () => world.settle(node.ask("job/1", { type: "GO" }));
  await ask();
  await world.pass(600_000);
  await assert.rejects(ask, /parked: .*hunter2/);
  await using store = await fileOf(world);
  for (
    const words of [
      ["list"],
      ["list", "--json"],
      ["history", "job/1"],
      ["why", "job/1"],
    ]
  ) {
    const text = (await store.run(...words)).out.join("\n");
    assert.match(text, /app:\*\*\*@queue/);
    assert.doesNotMatch(text, /hunter2/);
  }
});

Deno.test("history says which payloads aren't kept, and how to keep them", async () => {
  const world = new World(), node = world.start("a", [cart]);
  await world.settle(node.ask("cart/1", { type: "ADD", item: "tea" }));
  await using store = await fileOf(world);
  const { out } = await store.run("history", "cart/1");
  assert.match(out[2]!, /\{"type":"ADD"\} \(payload not kept\)$/);
  assert.match(out[3]!, /\{"type":"xstate.init"\}$/);
  assert.match(out[4]!, /historyPayloads: true/);
  const json = await store.run("history", "cart/1", "--json");
  assert.deepEqual(
    JSON.parse(json.out.join("")).map((step: Record<string, unknown>) =>
      step.lacks_payload
    ),
    [true, undefined],
  );
});
