// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { nodeOf, postpone } from "rookery";
import { fromDurable, refTo } from "rookery/durable";
import { assign, createMachine, sendTo } from "xstate";
import { kinds, testKinds } from "../postpone/cluster.ts";

testKinds(
  kinds,
  "a reader that sends its self again is found in a list",
  async (cluster) => {
    const { actor, caller } = await cluster.run(createMachine({
      context: { readers: [] as unknown[] },
      on: {
        join: {
          actions: assign(({ context, event }) => ({
            readers: [...context.readers, event.by],
          })),
        },
        leave: {
          actions: assign(({ context, event }) => ({
            readers: context.readers.filter((each: unknown) =>
              each !== event.by
            ),
          })),
        },
      },
    }));
    const room = cluster.kind === "named"
      ? caller.actor("desk")
      : caller.actor("desk", "1");
    const reader = caller.spawn(
      "reader",
      createMachine({
        on: {
          "*": {
            actions: sendTo(
              room.ref,
              ({ event, self }) => ({ ...event, by: self }),
            ),
          },
        },
      }),
    );
    reader.send({ type: "join" });
    await cluster.advance(1_000);
    assert.equal((await cluster.contextOf(actor)).readers[0], reader.ref);
    reader.send({ type: "leave" });
    await cluster.advance(1_000);
    assert.deepEqual((await cluster.contextOf(actor)).readers, []);
  },
);

const ada = () => refTo("user", "ada");

/** Notes whether `by` is the reference that `refTo` and a handle give. */
const compare: any = assign(({ event, self }: any) => ({
  same: [ada(), nodeOf(self).actor("user", "ada").ref].map((it) =>
    it === event.by
  ),
}));

testKinds(
  kinds,
  "refTo and a handle give a step the reference that its event has",
  async (cluster) => {
    const { actor } = await cluster.run(createMachine({
      on: {
        enter: [
          { guard: ({ event }) => event.by === ada(), actions: compare },
          postpone,
        ],
      },
    }));
    const { context } = await cluster.settle(
      actor.ask({ type: "enter", by: ada() }),
    );
    assert.deepEqual(context.same, [true, true]);
  },
);

testKinds(["durable"], "so they do in a durable child", async (cluster) => {
  const node = await cluster.start();
  node.host(
    "child",
    createMachine({
      on: { enter: { actions: compare, target: ".done" } },
      initial: "new",
      states: { new: {}, done: { type: "final" } },
      output: ({ context }) => context.same,
    }),
  );
  cluster.host(
    node,
    createMachine({
      invoke: {
        id: "child",
        src: fromDurable("child"),
        onDone: { actions: assign(({ event }) => ({ same: event.output })) },
      },
      on: { enter: { actions: sendTo("child", ({ event }) => event) } },
    }),
  );
  const actor = cluster.actorAt(node);
  actor.send({ type: "enter", by: ada() });
  await cluster.advance(5_000);
  assert.deepEqual((await cluster.contextOf(actor)).same, [true, true]);
});

testKinds(
  ["named"],
  "each handle of an address has the same ref",
  async (cluster) => {
    const { host } = await cluster.run(createMachine({}), {
      groups: ["desks"],
    });
    assert.equal(host.actor("desk").ref, host.actor("desk").ref);
    assert.equal(host.actor("user", "ada").ref, host.actor("user", "ada").ref);
    assert.equal(ada(), ada());
    const [member] = host.group("desks").members;
    assert.equal(member!.ref, member!.ref);
    assert.equal((member!.ref as any).id, "desk");
  },
);
