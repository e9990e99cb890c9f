/** Counts the work of storing contexts of a real size. */
import assert from "node:assert/strict";
import { reply } from "rookery";
import { assign, createMachine, fromPromise } from "xstate";
import { callsOf } from "../support/count_calls.ts";
import { type View, World } from "./world.ts";

Deno.test("one undefined doesn't make a durable actor write its rows piece by piece", async () => {
  const rows = Array.from({ length: 300 }, (_, id) => ({ id, tags: ["new"] }));
  const order = createMachine({
    types: {
      context: {} as { edits: number; rows: object; coupon: undefined },
    },
    id: "order",
    context: () => ({ edits: 0, rows, coupon: undefined }),
    on: {
      edit: { actions: assign({ edits: ({ context }) => context.edits + 1 }) },
    },
  });
  const world = new World(), node = world.start("a", [order]);
  const edit = () => world.settle(node.ask("order/1", { type: "edit" }));
  await edit();
  const pieces = await callsOf(JSON, "stringify", async () => {
    const { context } = await edit() as View;
    assert.deepEqual(context, { edits: 2, rows, coupon: undefined });
  });
  assert.ok(pieces.length < 50, `${pieces.length} pieces`);
});

Deno.test("a page that the entries of an undo list share is not written for each", async () => {
  let reads = 0;
  const page = {
    text: "x".repeat(520),
    get zoom() {
      return Math.sign(++reads);
    },
  };
  const drawing = createMachine({
    id: "drawing",
    context: { selected: undefined, past: [] as object[][] },
    on: {
      edit: {
        actions: [
          assign({ past: ({ context }) => [...context.past, [{}, page]] }),
          reply(({ context }) => context.past.length as never),
        ],
      },
    },
  });
  const world = new World(), node = world.start("a", [drawing]);
  const edit = () => world.settle(node.ask("drawing/1", { type: "edit" }));
  for (let n = 0; n < 29; n++) await edit();
  reads = 0;
  assert.equal(await edit(), 30);
  assert.ok(reads > 0 && reads <= 10, `${reads} reads`);
});

Deno.test("an ask after a promise reads no receipt, although the state is large", async () => {
  const cart = createMachine({
    id: "cart",
    context: { note: "x".repeat(5_000) },
    initial: "open",
    states: {
      open: { on: { add: "pricing" } },
      pricing: {
        invoke: { src: fromPromise(() => Promise.resolve()), onDone: "open" },
      },
    },
  });
  const world = new World(), node = world.start("a", [cart]);
  const add = async (): Promise<void> => {
    const view = await world.settle(node.ask("cart/1", { type: "add" }));
    assert.equal((view as View).value, "pricing");
    await world.pass(10);
  };
  await add();
  const reads = await callsOf(world.store, "readReceipts", async () => {
    for (let n = 0; n < 20; n++) await add();
  });
  assert.deepEqual(reads, []);
});
