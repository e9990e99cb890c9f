import assert from "node:assert/strict";
import { type Append, MemoryStore } from "rookery/durable";
import { assign, createMachine } from "xstate";
import type { Batch } from "../../src/durable/format/message.ts";
import { counter, Fleet, keysUpTo } from "./fleet.ts";
import { World } from "./world.ts";

for (const hosts of [true, false]) {
  Deno.test(`an unconnected node that hosts ${hosts ? "the type" : "nothing"} reaches a busy actor within a second`, async () => {
    const fleet = new Fleet();
    const a = await fleet.start();
    const b = await fleet.start({ hosts });
    await a.jobs(1, 60_000);
    const job = b.node.actor("job", "0");
    const seen: number[] = [];
    job.subscribe(({ context }) => seen.push(context.notes));
    const finished = job.waitFor((state) => state.matches("finished"), {
      timeoutMs: 70_000,
    });
    await fleet.pass(10_000);
    assert.ok(await fleet.time(job.ask({ type: "note" })) < 1_000);
    await fleet.pass(200);
    assert.ok(await fleet.time(job.ask({ type: "note" })) < 100);
    await fleet.pass(10_000);
    a.node.actor("job", "0").send({ type: "note" });
    await fleet.until(() => seen.includes(3), 1_000);
    job.send({ type: "note" });
    assert.equal((await fleet.sim.settle(finished)).context.notes, 4);
    assert.deepEqual([seen.slice(0, 5), fleet.runs], [[0, 1, 2, 3, 4], ["0"]]);
  });
}

Deno.test("unconnected nodes that ask one actor all the time get each number once", async () => {
  const fleet = new Fleet();
  const answers: number[] = [];
  await fleet.sim.settle(
    Promise.all((await fleet.several(3)).map(async ({ node }) => {
      for (let n = 0; n < 100; n++) {
        answers.push(await node.actor("counter", "1").ask({ type: "add" }));
      }
    })),
  );
  assert.deepEqual(
    answers.sort((a, b) => a - b),
    keysUpTo(301).slice(1).map(Number),
  );
});

Deno.test("stop() delivers what was sent before it", async () => {
  const fleet = new Fleet();
  const a = await fleet.start();
  const b = await fleet.start({ hosts: false });
  b.node.actor("counter", "1").send({ type: "add" });
  await fleet.sim.settle(b.node.stop());
  assert.equal(
    await fleet.sim.settle(a.node.actor("counter", "1").ask({ type: "add" })),
    2,
  );
});

Deno.test("the repeated messages of 3,000 processes get their first answers", async () => {
  const world = new World();
  const { host } = world.start("a", [counter]);
  const all = () =>
    world.settle(
      Promise.all(
        keysUpTo(3_000).map((from) =>
          host.receive({
            to: `${counter.id}/1`,
            from,
            messages: [{ n: 1, event: { type: "add" }, isRequest: true }],
          })
        ),
      ),
    );
  const first = await all();
  assert.deepEqual(first.at(-1), [{ type: "reply", value: "3000" }]);
  assert.deepEqual(await all(), first);
});

Deno.test("a receipt that was read survives a step that is undone", async () => {
  const world = new World();
  const fail = assign(({ event }) => {
    throw new Error(event.text.repeat(1_000));
  });
  const { host } = world.start("a", [
    createMachine({ id: "m", on: { fail: { actions: fail } } }),
  ]);
  const send = (...numbers: number[]) => {
    const messages: Batch["messages"] = numbers.map((n) => ({
      n,
      event: { type: "fail", text: `${n}` },
      isRequest: true,
    }));
    return world.settle(host.receive({ to: "m/1", from: "p", messages }));
  };
  const [first] = await send(1);
  for (const numbers of [[1], [1, 2], [1, 2]]) {
    assert.deepEqual((await send(...numbers))[0], first);
  }
});

Deno.test("an actor sends to one in the store of a connected node", async () => {
  const fleet = new Fleet(true);
  const a = await fleet.start();
  const b = await fleet.start({
    hosts: false,
    durable: { store: new MemoryStore() },
  });
  b.node.host("other", counter);
  await fleet.pass(6_000);
  const other = a.node.actor("other", "1");
  a.node.actor("counter", "1").send({
    type: "tell",
    to: [other.ref],
    event: { type: "add" },
  });
  assert.equal(
    (await fleet.sim.settle(other.waitFor(({ context }) => context.n > 0)))
      .context.n,
    1,
  );
});

Deno.test("a subclass that encrypts sees every text", async () => {
  const written: string[] = [];
  class Encrypting extends MemoryStore {
    sealText = btoa;
    unsealText = atob;

    override async load(id: string) {
      const row = await super.load(id);
      return row &&
        {
          seq: row.seq,
          dueAtMs: row.dueAtMs,
          writer: row.writer,
          state: atob(row.state),
        };
    }

    override append(batch: readonly Append[]) {
      written.push(JSON.stringify(batch.map(({ commit }) => commit)));
      return super.append(
        batch.map((append) => ({
          ...append,
          state: btoa(append.state),
        })),
      );
    }
  }
  const fleet = new Fleet(false, new Encrypting());
  const [a, b] = await fleet.several(2);
  await a.jobs(5, 3_000);
  await b.jobs(5, 0, "note");
  const [one, other] = [
    a.node.actor("counter", "1"),
    b.node.actor("counter", "2"),
  ];
  one.send({
    type: "tell",
    to: [other.ref],
    event: { type: "keep", text: "top secret" },
  });
  for (const text of ["top secret", "top secret"]) {
    assert.equal(
      await fleet.sim.settle(one.ask({ type: "echo", text }, { id: "x" })),
      "top secret",
    );
    await fleet.pass(10_000);
  }
  assert.equal(
    (await fleet.sim.settle(other.snapshot())).context.text,
    "top secret",
  );
  assert.deepEqual([fleet.runs.length, await fleet.finished()], [5, 5]);
  assert.doesNotMatch(written.join(), /top secret/);
});

Deno.test("an append without its commit is refused, and nothing is written", async () => {
  class Copying extends MemoryStore {
    override append(batch: readonly Append[]) {
      return super.append(
        batch.map(({ commit: _, ...rest }) => rest as Append),
      );
    }
  }
  const fleet = new Fleet(false, new Copying()), { node } = await fleet.start();
  await assert.rejects(
    fleet.sim.settle(node.actor("counter", "1").ask({ type: "add" })),
    /must pass on the field "commit"/,
  );
  assert.equal(await fleet.store.load("counter/1"), undefined);
});

Deno.test("a key that is not a string is refused", async () => {
  const { node } = await new Fleet().start();
  assert.throws(
    () => node.actor("job", 17 as never),
    /must be a string, but is of the type number/,
  );
});

Deno.test("an append whose answer got lost is recognised, so its actions run", async () => {
  let isLost = false, actions = 0;
  class Forgetful extends MemoryStore {
    override async append(batch: readonly Append[]) {
      const accepted = await super.append(batch);
      if (isLost) return accepted;
      isLost = true;
      throw new Error("connection reset");
    }
  }
  const fleet = new Fleet(false, new Forgetful());
  const { node } = await fleet.start();
  node.host(
    "bell",
    createMachine({ on: { ring: { actions: () => actions++ } } }),
  );
  await fleet.sim.settle(node.actor("bell", "1").ask({ type: "ring" }));
  assert.deepEqual([isLost, actions], [true, 1]);
});

Deno.test("a transaction that is undefined enqueues nothing", async () => {
  const { node } = await new Fleet().start();
  const enqueued = node.actor("counter", "1").enqueue(
    { type: "add" },
    { transaction: undefined as never },
  );
  await assert.rejects(enqueued, /Invalid options for enqueue/);
});
