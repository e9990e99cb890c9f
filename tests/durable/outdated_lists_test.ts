/** What searches do while the store's rows are not what the code gives, on the simulated clock. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import type { Node } from "rookery";
import { fromList } from "rookery/durable";
import { assign, createMachine, fromCallback } from "xstate";
import { isForeign } from "../../src/durable/host/state_paths.ts";
import { migrating } from "../support/migrations.ts";
import { inFullRun } from "../support/sim_scenario.ts";
import { failure, intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import { orderOf } from "./renamed_machines.ts";
import { Replicas } from "./replicas.ts";

const userOf = (version: string, initial = "here", states = {}) =>
  createMachine({
    version,
    context: { name: "Ann" },
    initial,
    states: { [initial]: {}, ...states },
    on: { set: { actions: assign({ name: ({ event }) => event.name }) } },
  });

const user = userOf("1");
const asTyped = { index: { name: ({ context }: any) => context.name } };
const lowered = {
  index: { name: ({ context }: any) => context.name.toLowerCase() },
};

/** All of these have the same text. */
const through = (change: (name: string) => string) => ({
  index: { name: ({ context }: any) => change(context.name) },
});

class Users extends Replicas {
  /** The methods of the store that nodes have called. */
  calls: PropertyKey[] = [];
  failsAppends = false;
  /** The rows that nodes may still write and load. */
  appendsLeft = Infinity;
  loadsLeft = Infinity;

  async host(options: object, machine = user): Promise<Node> {
    const node = await this.start(
      intercepted(this.store, (call, method, [batch]: any[]) => {
        this.calls.push(method);
        if (method === "load" && this.loadsLeft-- <= 0) return failure();
        const fails = method === "append" &&
          (this.failsAppends || (this.appendsLeft -= batch.length) < 0);
        return fails && batch.length > 0 ? failure() : call();
      }),
    );
    node.host("user", machine, options);
    return node;
  }

  async filled(
    count: number,
    options: object = asTyped,
    machine = user,
  ): Promise<Node> {
    const node = await this.host(options, machine);
    await this.sim.settle(
      Promise.all(
        keysUpTo(count).map((key) => node.actor("user", key).create()),
      ),
    );
    await this.sim.advanceAsync(2_000);
    return node;
  }

  set(node: Node, key: string, name: string): Promise<unknown> {
    return this.sim.settle(node.actor("user", key).ask({ type: "set", name }));
  }

  stop(node: Node): Promise<void> {
    return this.sim.settle(node.stop());
  }

  count(node: Node, filter: string | object): Promise<number | string> {
    if (typeof filter === "string") filter = { where: { name: filter } };
    return this.sim.settle(
      node.count("user", filter).catch(({ code }) => code),
    );
  }
}

Deno.test("a search rejects with busy while a known difference can't be repaired, also on a node that hosts nothing", async () => {
  await using all = new Users();
  await all.stop(await all.filled(2));
  all.failsAppends = true;
  const node = await all.host(lowered), reader = await all.start();
  assert.equal(await all.count(node, "ann"), "busy");
  assert.equal(await all.count(reader, "ann"), "busy");
  assert.equal(await all.count(node, { state: "here" }), 2);
  const { actors } = await all.sim.settle(node.list("user", { fields: true }));
  assert.deepEqual(actors[0]!.fields, { name: "ann" });
  all.failsAppends = false;
  assert.equal(await all.count(node, "ann"), 2);
  assert.equal(await all.count(reader, "ann"), 2);
});

Deno.test("a change in what a function calls is found, also in what an old host writes last", async () => {
  await using all = new Users();
  const old = await all.filled(2, through((name) => name));
  const node = await all.host(through((name) => name.toLowerCase()));
  assert.equal(await all.count(node, "ann"), 2);
  await all.set(old, "1", "Bob");
  await all.stop(old);
  await all.sim.advanceAsync(1_000);
  assert.equal(await all.count(node, "bob"), 1);
});

Deno.test("a migrate that splits a state by the context, and keeps its name for some, is applied to each actor", async () => {
  await using all = new Users();
  const old = await all.filled(120);
  await all.set(old, "99", "Bob");
  await all.stop(old);
  const node = await all.host({
    migrate: migrating((stored) =>
      stored.context.name === "Bob" ? { ...stored, value: "away" } : stored
    ),
  }, userOf("2", "here", { away: {} }));
  assert.equal(await all.count(node, { state: "away" }), 1);
  assert.equal(await all.count(node, { state: "here" }), 119);
});

Deno.test("a field that comes back has the values of today, without a comparison of all actors", async () => {
  await using all = new Users();
  await all.stop(await all.filled(120));
  const without = await all.host({});
  await all.set(without, "99", "Bob");
  await all.sim.advanceAsync(1_000);
  await all.stop(without);
  all.loadsLeft = 101;
  assert.equal(await all.count(await all.host(asTyped), "Bob"), 1);
});

Deno.test("with the same code, a start loads one page, and a search loads nothing", async () => {
  await using all = new Users();
  const options = { ...asTyped, migrate: migrating((stored) => stored) };
  await all.stop(await all.filled(250, options));
  all.calls = [];
  const node = await all.host(options);
  await all.sim.advanceAsync(2_000);
  assert.equal(all.calls.filter((name) => name === "load").length, 100);
  assert.ok(!all.calls.includes("writeLedger"));
  all.calls = [];
  const filter = { state: "here", where: { name: "Ann" } };
  assert.equal(await node.count("user", filter), 250);
  await node.list("user", { ...filter, fields: true });
  assert.deepEqual(all.calls, [
    "findValues",
    "countMatches",
    "findValues",
    "list",
  ]);
});

Deno.test("a type without index and migrate loads no actor at its start", async () => {
  await using all = new Users();
  await all.stop(await all.filled(2, {}));
  all.calls = [];
  await all.host({});
  await all.sim.advanceAsync(2_000);
  assert.ok(!all.calls.includes("load"));
});

Deno.test("beside an old host, a list loads only the actors in a renamed state", async () => {
  await using all = new Users();
  const before = userOf("1", "here", { here: { on: { go: "off" } }, off: {} });
  const old = await all.filled(120, {}, before);
  await all.sim.settle(old.actor("user", "0").ask({ type: "go" }));
  const node = await all.host({
    migrate: migrating((stored) =>
      stored.value === "off" ? { ...stored, value: "away" } : stored
    ),
  }, userOf("2", "here", { away: {} }));
  await all.sim.advanceAsync(2_000);
  all.calls = [];
  const { actors } = await node.list("user", { limit: 3 });
  assert.deepEqual(actors.map(({ state }) => state), ["away", "here", "here"]);
  assert.deepEqual(all.calls, ["list", "load"]);
});

Deno.test("with one page of actors, a search finds at once what a host with other code has written", async () => {
  await using all = new Users();
  const old = await all.filled(0), node = await all.host(lowered);
  await all.sim.advanceAsync(2_000);
  await all.set(old, "1", "Bob");
  assert.equal(await node.count("user", { where: { name: "bob" } }), 1);
});

Deno.test("a rollback of migrate restores a field, although the sample shows no difference", async () => {
  await using all = new Users();
  const old = await all.filled(120);
  await all.set(old, "99", "Bob");
  await all.stop(old);
  const migrate = migrating((stored) => {
    const name = stored.context.name.replace("Bob", "Robert");
    return { ...stored, context: { name } };
  });
  const node = await all.host({ ...asTyped, migrate }, userOf("2"));
  await all.sim.advanceAsync(2_000);
  assert.equal(await all.count(node, "Robert"), 1);
  await all.stop(node);
  assert.equal(await all.count(await all.host(asTyped), "Bob"), 1);
});

Deno.test("long values of which release 0.1.0 has stored only digests are listed, and stored for nodes that host nothing", async () => {
  await using all = new Users();
  const old = await all.start(
    intercepted(all.store, (call, method, [batch]: any[]) => {
      for (const append of method === "append" ? batch : []) {
        const record = JSON.parse(append.state), { bookkeeping } = record;
        bookkeeping.indexed = bookkeeping.indexed.replace(/\{.*/, "");
        append.state = JSON.stringify(record);
      }
      return call();
    }),
  );
  old.host("user", user, asTyped);
  await all.sim.advanceAsync(1_000);
  await all.set(old, "1", "Zoë");
  await all.stop(old);
  const fieldsAt = async (node: Node) =>
    (await all.sim.settle(node.list("user", { fields: true }))).actors[0]!
      .fields;
  const reader = await all.start();
  assert.equal(await fieldsAt(reader), undefined);
  all.failsAppends = true;
  assert.deepEqual(await fieldsAt(await all.host(asTyped)), { name: "Zoë" });
  all.failsAppends = false;
  await all.sim.advanceAsync(5_000);
  assert.deepEqual(await fieldsAt(reader), { name: "Zoë" });
});

Deno.test("an actor that doesn't fit is listed as it is stored, and is loaded only by the pass", async () => {
  await using all = new Users();
  await all.stop(await all.filled(1));
  const migrate = migrating((stored) => stored);
  const node = await all.host({ ...asTyped, migrate }, userOf("2", "there"));
  await all.sim.advanceAsync(1_000);
  all.calls = [];
  const { actors } = await node.list("user", { where: { name: "Ann" } });
  assert.deepEqual(actors.map(({ state }) => state), ["here"]);
  assert.deepEqual(all.calls, ["list"]);
  assert.match(all.reported("store_warning").join(), /may miss user\/0/);
});

Deno.test("the live list of an old host follows its own function, once a new host has written", async () => {
  await using all = new Users();
  const old = await all.filled(2);
  const machine = fromList("user", () => ({ where: { name: "Bob" } }));
  old.host("board", machine, { store: false, idleMs: 1_000 });
  let keys: string[] = [];
  old.actor("board", "a").subscribe(({ context }: any) =>
    keys = context.actors.map(({ key }: any) => key)
  );
  const node = await all.host(lowered);
  await all.set(node, "1", "Bob");
  await all.sim.advanceAsync(2_000);
  assert.deepEqual(keys, ["1"]);
});

for (const [kind, store] of [["durable"], ["saved", { everyMs: 10 }]]) {
  for (const how of ["is read", "has work", "has work in a hot reload"]) {
    Deno.test(`a ${kind} actor that ${how}, but takes no step, is found by a renamed state or a changed field`, async () => {
      const machineOf = (version: string, name: string): any =>
        createMachine({
          ...userOf(version, name).config,
          invoke: how === "is read"
            ? []
            : { id: "work", src: fromCallback(() => {}) },
        });
      const migrate = migrating((stored) => ({ ...stored, value: "there" }));
      const changes = [
        [{}, { migrate }, machineOf("2", "there"), { state: "there" }],
        [asTyped, lowered, machineOf("1", "here"), "bob"],
      ] as const;
      for (const [before, after, machine, filter] of changes) {
        await using all = new Users();
        let node = await all.host({ store, ...before }, machineOf("1", "here"));
        await all.set(node, "1", "Bob");
        await all.sim.advanceAsync(1_000);
        if (how.includes("hot")) {
          node.host("user", machine, { store, ...after, replace: true } as any);
        } else {
          const old = node;
          node = await all.host({ store, ...after }, machine);
          await all.sim.advanceAsync(1_000);
          all.kill(old);
        }
        node.actor("user", "1").subscribe(() => {});
        await all.sim.advanceAsync(20_000);
        assert.equal(await all.count(node, filter), 1);
        assert.equal(await all.count(await all.start(), filter), 1);
      }
    });
  }
}

Deno.test("a state value is foreign if the machine lacks one of its states, or has states within one", () => {
  const machine = orderOf("2", "preparing");
  const values = {
    "meal.preparing, bill.open, music": false,
    "music, bill.paid, meal.served": false,
    "meal.cooking, bill.open, music": true,
    "meal.served, bill.open, music, light": true,
    "meal, bill.open, music": true,
    "": true,
  };
  for (const [value, expected] of Object.entries(values)) {
    assert.equal(isForeign(value, machine), expected, value);
  }
  assert.equal(isForeign("", createMachine({})), false);
});

Deno.test("a host that starts after half a pass doesn't trust the rows that were rewritten first", async () => {
  await using all = new Users();
  await all.stop(await all.filled(1_300));
  all.appendsLeft = 1_100;
  const first = await all.host(lowered);
  await all.sim.advanceAsync(1_000);
  await all.stop(first);
  all.failsAppends = true;
  all.loadsLeft = 1_100;
  assert.equal(await all.count(await all.host(lowered), "ann"), "busy");
});

Deno.test("processes that each read only a part of the actors fill a field in together", async () => {
  await using all = new Users();
  await all.stop(await all.filled(1_300, {}));
  for (const expected of ["busy", 1_300]) {
    all.loadsLeft = 1_200;
    const node = await all.host(lowered);
    assert.equal(await all.count(node, "ann"), expected);
    await all.stop(node);
  }
});

Deno.test("what a script without the index writes is filled in while it runs, without a comparison of all actors", async () => {
  await using all = new Users();
  const node = await all.filled(450), script = await all.host({});
  const reader = await all.start();
  all.calls = [];
  await all.set(script, "99", "Bob");
  await all.sim.advanceAsync(1_200);
  assert.equal(await all.count(reader, "Bob"), 1);
  await all.set(script, "98", "Bob");
  await all.stop(script);
  await all.sim.advanceAsync(600);
  assert.equal(await all.count(node, "Bob"), 2);
  assert.ok(!all.calls.includes("writeLedger"));
});

Deno.test(
  inFullRun(
    "with more rows than a search converts, both versions count a renamed state, also in a rollback",
  ),
  async () => {
    await using all = new Users();
    const old = await all.filled(11_500, {});
    const node = await all.host({
      migrate: migrating((stored) => ({ ...stored, value: "there" })),
    }, userOf("2", "there", { away: {} }));
    const counts = (node: Node, ...states: string[]) =>
      Array.fromAsync(
        states.values().map((state) => all.count(node, { state })),
      );
    const page = await all.sim.settle(node.list("user", { state: "away" }));
    assert.deepEqual(page.actors, []);
    assert.deepEqual(await counts(node, "away", "here", "there"), [
      0,
      0,
      11_500,
    ]);
    assert.deepEqual(await counts(old, "here"), [11_500]);
    await all.stop(old);
    await all.sim.advanceAsync(5_000);
    assert.deepEqual(await all.store.findValues("user"), ["there"]);
    assert.deepEqual(await counts(await all.host({}), "here"), [11_500]);
    assert.deepEqual(await counts(node, "there"), [11_500]);
  },
);

Deno.test(
  inFullRun(
    "a search by a changed field that would convert too many rows is busy until the old host has left",
  ),
  async () => {
    await using all = new Users();
    const old = await all.filled(11_500), node = await all.host(lowered);
    assert.equal(await all.count(node, "ann"), "busy");
    assert.equal(await all.count(node, { state: "here" }), 11_500);
    await all.stop(old);
    await all.sim.advanceAsync(5_000);
    assert.equal(await all.count(node, "ann"), 11_500);
  },
);
