// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromGroup, postpone } from "rookery";
import * as v from "valibot";
import { assign, createMachine, raise } from "xstate";
import { kinds, testKinds, upTo } from "./cluster.ts";

const note: any = assign(({ context, event }: any) => ({
  seen: [...context.seen, event.members?.length ?? event.present ?? event.type],
}));

/** Starts in a state with these transitions, which it leaves with `open`. */
function busyWith(on: object, config: object): any {
  return createMachine({
    context: { seen: [] },
    initial: "busy",
    states: { busy: { on: { ...on, open: "idle" } }, idle: {} },
    ...config,
  });
}

for (const type of ["*", "rookery.*", "rookery.members"]) {
  testKinds(
    kinds,
    `the members of a group wait under "${type}"`,
    async (cluster) => {
      const { actor, caller } = await cluster.run(
        busyWith(
          { [type]: postpone },
          {
            invoke: { src: fromGroup("lamps") },
            on: { "rookery.members": { actions: note } },
          },
        ),
      );
      actor.send({ type: "wake" });
      await cluster.advance(1_000);
      caller.spawn("lamp", createMachine({}), { groups: ["lamps"] });
      await cluster.advance(1_000);
      assert.deepEqual((await cluster.contextOf(actor)).seen, []);
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(1_000);
      assert.deepEqual((await cluster.contextOf(actor)).seen, [0, 1]);
      assert.deepEqual(cluster.dropped, []);
    },
  );
}

testKinds(
  kinds,
  "only the latest snapshot of each member waits, so a lively group leaves room for callers",
  async (cluster) => {
    const noteCount = assign(({ context, event }: any) => ({
      seen: [...context.seen, [event.name, event.snapshot.context.count]],
    }));
    const { actor, caller } = await cluster.run(
      busyWith(
        { "*": postpone },
        {
          invoke: { src: fromGroup("meters") },
          on: {
            "rookery.snapshot": { actions: noteCount },
            read: { actions: () => {} },
          },
        },
      ),
      { postponedMax: 10 },
    );
    const meter = createMachine({
      context: { count: 0 },
      on: { set: { actions: assign({ count: ({ event }) => event.count }) } },
    });
    actor.send({ type: "wake" });
    const [gas] = ["gas", "water"]
      .map((name) => caller.spawn(name, meter, { groups: ["meters"] }));
    for (const count of upTo(20)) {
      gas!.send({ type: "set", count });
      await cluster.advance(500);
    }
    const read = actor.ask({ type: "read" });
    actor.send({ type: "open" });
    const { context } = await cluster.settle(read);
    assert.deepEqual(context.seen, [["water", 0], ["gas", 20]]);
  },
);

testKinds(
  kinds,
  "a state can name each event that Rookery sends to a machine",
  async (cluster) => {
    const types = ["missed", "nodes", "snapshot", "presence"]
      .map((name) => `rookery.${name}`);
    const all = (transition: object) =>
      Object.fromEntries(types.map((type) => [type, transition]));
    const { actor } = await cluster.run(
      busyWith(all(postpone), { on: all({ actions: note }) }),
    );
    for (const type of types) actor.send({ type });
    assert.deepEqual((await cluster.contextOf(actor)).seen, []);
    await cluster.settle(actor.ask({ type: "open" }));
    await cluster.advance(1_000);
    assert.deepEqual((await cluster.contextOf(actor)).seen, types);
  },
);

testKinds(
  ["keyed", "saved"],
  "a waiting list of who is present moves with its key, whatever that accepts",
  async (cluster) => {
    const machine = busyWith(
      { "*": postpone },
      { on: { "rookery.presence": { actions: note } } },
    );
    const options = { accepts: v.object({ type: v.literal("open") }) };
    const { actor, host } = await cluster.run(machine, options);
    const handle = host.actor("desk", "1") as any;
    await cluster.settle(handle.reportPresent(["ada"]));
    assert.deepEqual((await cluster.contextOf(actor)).seen, []);
    await cluster.startHost(machine, options);
    await cluster.stop(host);
    await cluster.settle(actor.ask({ type: "open" }));
    assert.deepEqual((await cluster.contextOf(actor)).seen[0], ["ada"]);
    assert.deepEqual(cluster.dropped, []);
  },
);

const postponing = {
  "without a guard": postpone,
  "with a guard": { ...postpone, guard: () => true },
};

for (const [form, save] of Object.entries(postponing)) {
  testKinds(
    kinds,
    `a raised event waits for postpone ${form}, although an outer state handles it`,
    async (cluster) => {
      const { actor } = await cluster.run(
        busyWith(
          { save, edit: { actions: raise({ type: "save" }) } },
          { entry: raise({ type: "save" }), on: { save: { actions: note } } },
        ),
      );
      await cluster.settle(actor.ask({ type: "edit" }));
      assert.deepEqual((await cluster.contextOf(actor)).seen, []);
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(1_000);
      assert.deepEqual((await cluster.contextOf(actor)).seen, ["save", "save"]);
    },
  );

  testKinds(
    kinds,
    `an event that its own step raises again waits for postpone ${form}`,
    async (cluster) => {
      const again = raise(({ event }: any) => event);
      const { actor } = await cluster.run(
        busyWith(
          {},
          {
            initial: "new",
            on: { save: { actions: note } },
            states: {
              new: { on: { save: { target: "busy", actions: again } } },
              busy: { on: { save, open: "idle" } },
              idle: {},
            },
          },
        ),
      );
      actor.send({ type: "save" });
      await cluster.advance(1_000);
      assert.deepEqual((await cluster.contextOf(actor)).seen, []);
      await cluster.settle(actor.ask({ type: "open" }));
      await cluster.advance(1_000);
      assert.deepEqual((await cluster.contextOf(actor)).seen, ["save"]);
    },
  );
}

testKinds(kinds, 'a raised event doesn\'t wait under "*"', async (cluster) => {
  const { actor } = await cluster.run(
    busyWith(
      { "*": postpone, edit: { actions: raise({ type: "save" }) } },
      { on: { save: { actions: note } } },
    ),
  );
  const { context } = await cluster.settle(actor.ask({ type: "edit" }));
  assert.deepEqual(context.seen, ["save"]);
});
