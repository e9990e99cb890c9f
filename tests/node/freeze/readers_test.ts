// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply, startNode } from "rookery";
import { optimistic } from "rookery/client";
import { t } from "rookery/erlang";
import { Atom, Tuple } from "rookery/etf";
import { explore } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { unshared } from "../../../src/durable/host/page_outcomes.ts";
import "../../../src/inspector/node/inspector.ts";
import { RemoteSource } from "../../../src/inspector/node/remote_source.ts";
import { inspectorProcess } from "../../../src/inspector/node/request.ts";
import { Nodes } from "../../keyed/rooms.ts";
import { callsOf } from "../../support/count_calls.ts";
import { kinds, openPage, run, withStore } from "./kinds.ts";

const rowOf = (id: number) => ({ id, title: "x".repeat(90), at: new Date(id) });

const edits: ((rows: any[], added: object) => any[])[] = [
  (rows, added) => rows.with(7, added),
  (rows, added) => [added, ...rows],
  (rows) => rows.toSpliced(rows.length >> 1, 1),
  (rows, added) => [...rows.slice(1), added],
];

function boardOf(length: number): any {
  const edit = ({ context, event: { n } }: any) => ({
    rows: edits[n % 4]!(context.rows, rowOf(length + n)),
    done: [...context.done, n],
  });
  return createMachine({
    context: ({ spawn }: any) => ({
      done: [],
      rows: Array.from({ length }, (_, id) => rowOf(id)),
      helper: spawn("helper"),
    }),
    on: {
      edit: { actions: assign(edit) },
      list: { actions: reply(({ context }: any) => context.done) },
    },
  } as any, { actors: { helper: createMachine({}) } });
}

const edit = (n: number) => ({ type: "edit", n });
const view = ({ context: { rows, done } }: any) => ({ rows, done });

for (const kind of kinds) {
  Deno.test(`an edit of a frozen ${kind} actor handles a few of 1,000 rows, with callers, subscribers and viewers on two nodes`, async () => {
    await using all = new Nodes();
    const host = await all.start(withStore()), other = await all.start();
    const actor = run(host, kind, boardOf(1_000));
    let last = await all.settle<any>(actor.ask(edit(0))), seen: any;
    const subscription = actor.subscribe((snapshot: any) => seen = snapshot);
    using near = openPage(all, host, kind, view);
    using far = openPage(all, other, kind, view);
    for (const page of [near, far]) page.actor.subscribe({});
    for (let n = 1; n <= 6; n++) {
      const before = new Set(last.context.rows);
      // Encoding or comparing a row reads its date. The pause includes the check whether a key can move.
      const { length } = await callsOf(Date.prototype, "getTime", async () => {
        last = await all.settle(actor.ask(edit(n)));
        await all.pass(3_000);
      });
      const { rows } = last.context;
      assert(new Set(rows).difference(before).size <= 1);
      assert.equal(seen.context.rows, rows);
      assert(seen.can(edit(n)));
      // The first rounds bring the whole state to the viewers.
      if (n <= 2) continue;
      assert(length < 50, `${length} rows for edit ${n}`);
      for (const page of [near, far]) {
        const shown = page.actor.getSnapshot().rows;
        assert.equal(JSON.stringify(shown), JSON.stringify(rows));
      }
    }
    subscription.unsubscribe();
  });

  Deno.test(`other nodes, Erlang callers, the inspector and recent details read a frozen ${kind} actor`, async () => {
    await using all = new Nodes();
    const host = await all.start({ ...withStore(), recent_details: true });
    const other = await all.start(), node = host.name;
    const erlang = { list: { reply: t.list(t.int) } };
    const actor = run(host, kind, boardOf(20), { freeze: true, erlang });
    await all.settle(actor.ask(edit(1)));
    const key = kind === "named" ? [] : ["1"];

    const far = await all.settle<any>(
      other.actor("board", ...key).ask(edit(2)),
    );
    const near = await all.settle<any>(actor.snapshot());
    assert.deepEqual(far.context, near.context);
    assert(!Object.isFrozen(far.context.rows));

    const list = new Atom("list"), one = new TextEncoder().encode("1");
    const called = other.erlang.actor({ name: "board", node })
      .call(kind === "named" ? list : new Tuple([one, list]));
    assert.deepEqual(await all.settle(called), [1, 2]);

    const inspector = other.erlang.actor({ name: inspectorProcess, node });
    const source = new RemoteSource({ node, call: (it) => inspector.call(it) });
    const recent = await all.settle(source.recent({ text: "edit" }));
    assert.equal(recent!.events.length, 2);
    assert.match(JSON.stringify(recent!.events), /done/);
    if (kind !== "named") {
      const ask = (request: any) => all.settle<any>(source.durable(request));
      const id = "board/1";
      const detail = kind === "durable"
        ? await ask({ what: "actor", id })
        : (await ask({ what: "key", id })).detail;
      assert.deepEqual(detail.context.done, [1, 2]);
      const preview = await ask({ what: "preview", id, event: edit(4) });
      assert.match(JSON.stringify(preview.changes), /done/);
    }
    assert.deepEqual(all.seen("actor_crashed"), []);
  });

  Deno.test(`a view may change the dates of a frozen ${kind} actor, for its own result only`, async () => {
    await using all = new Nodes();
    const node = await all.start(withStore());
    const actor = run(node, kind, boardOf(20));
    using page = openPage(
      all,
      node,
      kind,
      ({ context: { rows: [{ at }] } }) => {
        return { ms: at.setTime(at.getTime() + 5) };
      },
    );
    await all.settle(actor.snapshot());
    for (const n of [0, 4]) {
      assert.equal((await all.settle<any>(page.actor.ask(edit(n)))).ms, 5);
    }
  });
}

for (const kind of kinds.slice(1)) {
  Deno.test(`optimistic edits reach a frozen ${kind} actor`, async () => {
    await using all = new Nodes();
    const node = await all.start(withStore());
    await all.settle(run(node, kind, boardOf(20)).ask(edit(0)));
    using page = openPage(all, node, kind, view);
    const predict = ({ done }: any, { n }: any) => ({ done: [...done, -n] });
    const board: any = optimistic(page.actor, predict as never);
    board.subscribe(() => {});
    await all.pass(500);
    const sent = [board.send(edit(1)), board.send(edit(2))];
    assert.deepEqual(board.getSnapshot().done, [0, -1, -2]);
    await all.settle(Promise.all(sent));
    await all.pass(500);
    assert.deepEqual(board.getSnapshot().done, [0, 1, 2]);
  });
}

Deno.test("explore runs a frozen actor under faults", async () => {
  await explore(async (start) => {
    const cluster = await start({
      async host({ world, store }): Promise<any> {
        const settings = { topologies: {}, durable: { store } };
        const node = await startNode(settings, world);
        run(node, "durable", boardOf(20));
        return node;
      },
    });
    for (const n of [1, 2]) {
      await cluster.request((node: any) =>
        node.actor("board", "1").ask(edit(n), { id: `edit ${n}` })
      );
    }
    await cluster.eventually(async ({ host }: any) => {
      const { done } = (await host.actor("board", "1").snapshot()).context;
      assert.deepEqual(done, [1, 2]);
      assert(Object.isFrozen(done));
    });
  }, { runs: 10 });
});

Deno.test("a replica without a connection gets the dates and sets of a frozen durable actor through the store", async () => {
  await using all = new Nodes();
  const settings = { durable: withStore().durable! };
  const context = { at: new Date(1), tags: new Set(["new"]) };
  const machine = createMachine({ context, on: { edit: { actions() {} } } });
  const host = await all.start(settings), other = await all.start(settings);
  await all.settle(run(host, "durable", machine).ask(edit(1)));
  const far = await all.settle<any>(other.actor("board", "1").ask(edit(2)));
  assert.deepEqual(far.context, context);
});

Deno.test("a reply leaves the process unchanged", () => {
  const outcome = { type: "reply", value: "1" } as const;
  assert.deepEqual(unshared(outcome, {} as never), outcome);
});
