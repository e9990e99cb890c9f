/**
 * Machines and their children behave the same after they were stored and loaded.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fromDurable } from "rookery/durable";
import {
  type AnyEventObject,
  type AnyStateMachine,
  assign,
  createActor,
  createMachine,
  enqueueActions,
  sendTo,
  setup,
} from "xstate";
import { accepted, Rig, row, rowOf } from "./activation_rig.ts";

/** Processes each event on a new replica, which has only the row. Returns the last one, before its append is accepted. */
function reloading(machine: AnyStateMachine, ...events: AnyEventObject[]) {
  let rig: Rig | undefined;
  for (const [at, event] of events.entries()) {
    const stored = rig && rowOf(rig.append, { holder: null });
    rig = new Rig({}, `a.${at}`, machine);
    rig.host.stateBytesMax = 1_000_000;
    rig.send([{ event, isRequest: true }], { from: `caller ${at}` });
    rig.give(row(stored));
    if (rig.state === "loading receipts") {
      rig.give({ type: "receipts", found: [] });
    }
  }
  return rig!;
}

const snapshotIn = (rig: Rig) => JSON.parse(rig.append.state).machine.snapshot;

Deno.test("regions take their eventless transitions in the same order as without a reload", () => {
  const region = (name: string) => ({
    initial: "idle",
    states: {
      idle: { on: { [name]: "waiting" } },
      waiting: {
        always: {
          guard: ({ context }: AnyEventObject) => context.isOpen,
          target: "through",
          actions: assign(({ context }) => ({ order: context.order + name })),
        },
      },
      through: {},
    },
  });
  const machine = createMachine({
    type: "parallel",
    context: { isOpen: false, order: "" },
    on: { open: { actions: assign({ isOpen: true }) } },
    states: { a: region("a"), b: region("b") } as never,
  });
  for (const types of [["a", "b", "open"], ["b", "a", "open"]]) {
    const events = types.map((type) => ({ type }));
    const plain = createActor(machine).start();
    for (const event of events) plain.send(event);
    const { order } = plain.getSnapshot().context;
    assert.equal(order.length, 2);
    assert.equal(
      snapshotIn(reloading(machine, ...events)).context.order,
      order,
    );
  }
});

Deno.test("a parent goes on after a reload although the context of its ended child couldn't be stored", () => {
  const child = createMachine({
    context: { callback: undefined as unknown },
    initial: "open",
    states: {
      open: { on: { close: "closed" } },
      closed: { type: "final", entry: assign({ callback: () => () => {} }) },
    },
  });
  const machine = setup({ actors: { child } }).createMachine({
    context: ({ spawn }) => ({ n: 0, child: spawn("child", { id: "child" }) }),
    on: {
      close: { actions: sendTo("child", { type: "close" }) },
      add: { actions: assign({ n: ({ context }) => context.n + 1 }) },
    },
  });
  const add = { type: "add" };
  assert.equal(reloading(machine, { type: "close" }, add, add).n, 2);
});

Deno.test("the state of a machine with a plain context is plain JSON, without fields that it lacks", () => {
  const machine = createMachine({
    context: { n: 0 },
    on: { set: { actions: assign({ n: 1 }) } },
  });
  assert.deepEqual(snapshotIn(reloading(machine, { type: "set" })), {
    status: "active",
    value: {},
    historyValue: {},
    context: { n: 1 },
    children: {},
  });
});

Deno.test("the limit of durable children counts those of earlier steps", () => {
  const machine = setup({ actors: { child: fromDurable("child") } })
    .createMachine({
      on: {
        start: {
          actions: enqueueActions(({ event: { from, to }, enqueue }) => {
            for (let n = from; n <= to; n++) {
              enqueue.spawnChild("child", { id: `${n}` });
            }
          }),
        },
      },
    });
  const start = (from: number, to: number) => ({ type: "start", from, to });
  const rig = reloading(machine, start(1, 500), start(501, 501));
  assert.equal(Object.keys(snapshotIn(rig).children).length, 500);
  assert.deepEqual(rig.give(accepted).log, ["error"]);
});
