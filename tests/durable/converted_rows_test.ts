/** A search converts a row from its stored state, which may be newer than the row. What it shows must match all the same. */
import assert from "node:assert/strict";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { simulation } from "rookery/sim";
import { assign, createMachine } from "xstate";
import { intercepted } from "../support/store_link.ts";
import { keysUpTo } from "./fleet.ts";
import type { Untyped } from "./workers_cases.ts";

function jobOf(version: string, open: string) {
  const actions = assign(({ event }) => event.to);
  return createMachine({
    version,
    context: { team: "a", phase: "RUN", owner: "ann" },
    initial: open,
    states: {
      [open]: { on: { set: { actions }, end: { actions, target: "over" } } },
      over: { type: "final" },
    },
  } as Untyped);
}

const team = ({ context }: Untyped) => context.team;
const owner = ({ context }: Untyped) => context.owner;

function cluster() {
  const sim = simulation({ seed: 1 });
  const start = (address: string, store: Untyped): Promise<Untyped> =>
    sim.settle(startNode(
      { name: `web@${address}`, topologies: {}, durable: { store } },
      sim.host(address),
    ));
  return { sim, start };
}

/** Two versions side by side. `listAcross` lets the old one change the actor right after the new one has read its row. */
async function deployment(change: "index" | "state") {
  const { sim, start } = cluster(), store = new MemoryStore();
  let afterList: (() => Promise<unknown>) | undefined;
  const slow = intercepted(store, async (call, method, [query]) => {
    const result = await call(), run = afterList;
    if (method === "list" && (query as Untyped).status) {
      afterList = undefined;
      await run?.();
    }
    return result;
  });
  const old = await start("10.0.0.1", store);
  old.host("job", jobOf("1", "open"), {
    index: { team, owner, phase: ({ context }: Untyped) => context.phase },
  });
  await sim.settle(old.actor("job", "1").create());
  // With fewer actors, each field would be doubted, and checked again.
  await sim.settle(Promise.all(
    keysUpTo(120).map((key) =>
      old.actor("job", `other${key}`)
        .ask({ type: "set", to: { team: "z", owner: "zoe" } })
    ),
  ));
  await sim.advanceAsync(3_000);
  const node = await start("10.0.0.2", slow);
  node.host("job", jobOf("2", change === "state" ? "active" : "open"), {
    index: change === "state" ? { team } : {
      team,
      phase: ({ context }: Untyped) => context.phase.toLowerCase(),
    },
    migrate(state: Untyped, from: string) {
      assert.match(from, /^[12]$/);
      const isRenamed = change === "state" && state.value === "open";
      return isRenamed ? { ...state, value: "active" } : state;
    },
  });
  await sim.advanceAsync(3_000);
  return {
    async listAcross(event: object, options: object) {
      afterList = () => old.actor("job", "1").ask(event);
      const page: Untyped = await sim.settle(
        node.list("job", { status: "active", ...options }),
      );
      assert.equal(afterList, undefined);
      return page.actors;
    },
    [Symbol.asyncDispose]: async () =>
      void await sim.settle(Promise.all([old.stop(), node.stop()])),
  };
}

for (const change of ["index", "state"] as const) {
  const options = { where: { team: "a" }, fields: true };

  Deno.test(`after a change of ${change}, a list leaves out an actor whose field has just changed`, async () => {
    await using it = await deployment(change);
    const event = { type: "set", to: { team: "b" } };
    assert.deepEqual(await it.listAcross(event, options), []);
  });

  Deno.test(`after a change of ${change}, a list of active actors leaves out one that has just ended`, async () => {
    await using it = await deployment(change);
    assert.deepEqual(await it.listAcross({ type: "end", to: {} }, options), []);
  });

  Deno.test(`after a change of ${change}, a list keeps an actor that has changed and still matches`, async () => {
    await using it = await deployment(change);
    const event = { type: "set", to: { phase: "NEW" } };
    const [row] = await it.listAcross(event, options);
    assert.equal(row.fields.team, "a");
  });
}

Deno.test("a list doesn't combine the old status of an actor with its new fields", async () => {
  await using it = await deployment("index");
  const event = { type: "end", to: { phase: "OVER" } };
  assert.deepEqual(
    await it.listAcross(event, { where: { phase: "over" } }),
    [],
  );
});

Deno.test("a converted row matches by a field that only another host declares", async () => {
  await using it = await deployment("state");
  const event = { type: "set", to: { team: "b" } };
  const rows = await it.listAcross(event, { where: { owner: "ann" } });
  assert.deepEqual(rows.map(({ state }: Untyped) => state), ["active"]);
});

Deno.test("list and count agree on an idle actor until its new value is noticed", async () => {
  const { sim, start } = cluster(), store = new MemoryStore();
  const old = await start("10.0.0.1", store);
  old.host("job", jobOf("1", "open"), { index: { team } });
  // The last one lies beyond the sample that a new host compares.
  await sim.settle(Promise.all([...keysUpTo(2_000), "last"].map((key) => {
    const to = { team: key === "last" ? "Ops" : "z" };
    return old.actor("job", key).ask({ type: "set", to });
  })));
  await sim.advanceAsync(3_000);
  const node = await start("10.0.0.2", store);
  node.host("job", jobOf("1", "open"), {
    index: { owner, team: (it: Untyped) => team(it).toLowerCase() },
  });
  await sim.advanceAsync(3_000);
  const where = { team: "Ops" };
  const [count, { actors }]: Untyped = await sim.settle(Promise.all([
    node.count("job", { where }),
    node.list("job", { where, fields: true }),
  ]));
  assert.deepEqual([count, actors.length], [1, 1]);
  await sim.settle(Promise.all([old.stop(), node.stop()]));
});

Deno.test("a row that is converted only for a missing field must still match", async () => {
  const { sim, start } = cluster(), store = new MemoryStore();
  let change: object | undefined;
  const slow = intercepted(store, async (call, method, [query]) => {
    const result = await call(), to = change;
    if (method === "list" && (query as Untyped).status && to) {
      change = undefined;
      await set("1", to);
    }
    return result;
  });
  // The field is filled in before a host without it comes, so searches trust the rows.
  const node = await start("10.0.0.2", slow);
  node.host("job", jobOf("1", "open"), { index: { team, owner } });
  await sim.settle(Promise.all(
    keysUpTo(120).map((key) =>
      node.actor("job", `other${key}`).ask({ type: "set", to: { team: "z" } })
    ),
  ));
  await sim.advanceAsync(3_000);
  const old = await start("10.0.0.1", store);
  const set = (key: string, to: object) =>
    old.actor("job", key).ask({ type: "set", to });
  old.host("job", jobOf("1", "open"), { index: { team } });
  await sim.advanceAsync(10_000);
  const options = { status: "active", where: { team: "a" }, fields: true };
  for (
    const [to, fields] of [
      [{ owner: "bob" }, [{ team: "a", owner: "bob" }]],
      [{ team: "b" }, []],
    ] as const
  ) {
    // The old host writes the row without its owner.
    await sim.settle(set("1", { team: "a" }));
    change = to;
    const { actors }: Untyped = await sim.settle(node.list("job", options));
    assert.deepEqual(actors.map((row: Untyped) => row.fields), fields);
  }
  await sim.settle(Promise.all([old.stop(), node.stop()]));
});
