import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { startNode } from "rookery";
import { type Append, MemoryStore } from "rookery/durable";
import { DataRefused } from "../../src/durable/store/append_rows.ts";
import { intercepted } from "../support/store_link.ts";
import { counter, Fleet } from "./fleet.ts";
import { TestNode, World } from "./world.ts";

/** A store with a constraint, which refuses the states that match `pattern`. */
class Constraint {
  pattern: RegExp | undefined;
  refusals = 0;
  readonly store = intercepted(new MemoryStore(), (call, method, [batch]) => {
    const isRefused = method === "append" &&
      (batch as Append[]).some(({ state }) => this.pattern?.test(state));
    if (!isRefused) return call();
    this.refusals++;
    return Promise.reject(new DataRefused("violates the constraint"));
  });

  constructor(pattern: RegExp) {
    this.pattern = pattern;
  }
}

Deno.test("a refused event waits in its inbox, in order, and its actor takes requests", async () => {
  const constraint = new Constraint(/"text":"bad"/);
  const fleet = new Fleet(false, constraint.store);
  const { node, reported } = await fleet.start();
  const actor = node.actor("counter", "1");
  await fleet.sim.settle(actor.enqueue({ type: "keep", text: "bad" }));
  await fleet.pass(1_000);
  await fleet.sim.settle(actor.enqueue({ type: "add" }));
  await fleet.pass(20_000);
  assert.ok(constraint.refusals < 30, `${constraint.refusals} writes`);
  assert.match(
    JSON.stringify(reported("store_warning")),
    /^\[\{[^{]*counter\/1: violates the constraint[^{]*\}\]$/,
  );
  assert.match((await fleet.sim.settle(actor.waiting())).text, /constraint/);
  assert.equal(await fleet.time(actor.ask({ type: "add" })), 0);
  const { context } = await fleet.sim.settle(actor.snapshot());
  assert.deepEqual(context, { n: 1, text: "" });
  constraint.pattern = undefined;
  await fleet.pass(5_000);
  const after = await fleet.sim.settle(actor.snapshot());
  assert.deepEqual(after.context, { n: 2, text: "bad" });
  assert.deepEqual(reported("message_dropped"), []);
});

for (
  const [step, type, value, dueMs] of [
    ["result of work", "go", "finished", 1_000],
    ["timer", "later", "working", 60_000],
  ] as const
) {
  Deno.test(`a refused ${step} waits, and its actor takes events and can be deleted`, async () => {
    const constraint = new Constraint(new RegExp(`"value":"${value}"`));
    const fleet = new Fleet(false, constraint.store);
    await (await fleet.start()).jobs(2, 1_000, type);
    await fleet.pass(dueMs + 15_000);
    const b = await fleet.start();
    assert.ok(constraint.refusals < 60, `${constraint.refusals} writes`);
    const kept = b.node.actor("job", "0"), deleted = b.node.actor("job", "1");
    await fleet.sim.settle(kept.enqueue({ type: "note" }));
    await fleet.pass(11_000);
    const { context } = await fleet.sim.settle(kept.ask({ type: "note" }));
    assert.equal(context.notes, 2);
    await fleet.sim.settle(deleted.delete());
    constraint.pattern = undefined;
    await fleet.pass(7_000);
    assert.equal(await fleet.finished(), 1);
    assert.deepEqual(fleet.runs.filter((key) => key === "0"), ["0"]);
  });
}

for (const kind of ["request", "deletion"]) {
  Deno.test(`a refused ${kind} doesn't succeed if its batch arrives again`, async () => {
    const { clock } = new World();
    let answers = 0;
    const node = new TestNode({
      name: "a",
      process: "a",
      clock,
      store: new Constraint(/"text":"bad"|^\{"bookkeeping"/).store,
      machines: [counter],
      peers: () => [],
      deliver: () => assert.fail("it has no peers"),
    });
    const accept = node.host.accept.bind(node.host);
    node.host.accept = (batch, reply) =>
      accept(batch, {
        ...reply,
        resolve: (outcomes) =>
          ++answers === 2
            ? reply.reject(new Error("The answer was lost"))
            : reply.resolve(outcomes),
      });
    await clock.advanceAsync(10);
    const id = `${counter.id}/1`;
    await clock.settle(node.ask(id, { type: "add" }));
    const refused = kind === "deletion"
      ? node.delete(id)
      : node.ask(id, { type: "keep", text: "bad" });
    await clock.settle(
      Promise.allSettled([refused, node.ask(id, { type: "add" })]),
    );
    await assert.rejects(
      refused,
      kind === "deletion" ? /timeout/ : /constraint/,
    );
  });
}

Deno.test("SQLite: a refused request fails with the reason, and succeeds with the same id later", async () => {
  const folder = await Deno.makeTempDir(), store = `${folder}/refusing.db`;
  const node = await startNode({ topologies: {}, durable: { store } });
  const database = new DatabaseSync(store);
  try {
    database.exec(`PRAGMA busy_timeout = 5000;
      CREATE TRIGGER picky BEFORE UPDATE ON durable_actor WHEN new.state LIKE '%"text":"bad"%'
      BEGIN SELECT RAISE(ABORT, 'not this text'); END`);
    node.host("counter", counter);
    const actor = node.actor("counter", "1");
    const keep = () => actor.ask({ type: "keep", text: "bad" }, { id: "once" });
    await actor.ask({ type: "add" });
    await assert.rejects(keep(), /not this text/);
    assert.equal(await actor.ask({ type: "add" }), 2);
    database.exec("DROP TRIGGER picky");
    assert.equal((await keep()).context.text, "bad");
  } finally {
    database.close();
    await node.stop();
    await Deno.remove(folder, { recursive: true });
  }
});
