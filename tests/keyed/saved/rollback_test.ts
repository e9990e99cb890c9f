/**
 * Events between actors while their recipient's state is incompatible, as after a rollback.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { refTo } from "rookery/durable";
import { assign, createMachine, sendTo } from "xstate";
import { saved, SavingNodes } from "./nodes.ts";

const shop = createMachine({
  on: {
    sell: {
      actions: sendTo(
        refTo("book", "1"),
        ({ event }: any) => ({ type: "note", item: event.item }),
      ),
    },
  },
});

const bookIn = (state: string): unknown =>
  createMachine({
    context: { items: "" },
    initial: state,
    states: { [state]: {} },
    on: {
      note: {
        actions: assign({
          items: ({ context, event }) => context.items + event.item,
        }),
      },
    },
  });

const kinds = { saved, durable: {} }, ITEMS = "abcdefghijklmnopqrst";
const pairs = [
  ["saved", "saved"],
  ["durable", "saved"],
  ["saved", "durable"],
] as const;

for (const [from, to] of pairs) {
  for (const cure of ["compatible code", "its deletion"]) {
    // A durable actor needs its machine to process `delete()`.
    if (to === "durable" && cure === "its deletion") continue;
    Deno.test(`a ${from} actor's events for an incompatible ${to} one wait for ${cure}`, async () => {
      await using all = new SavingNodes();
      const deploy = async (state: string): Promise<any> => {
        const host = await all.withStore();
        host.host("book", bookIn(state), kinds[to]);
        return host;
      };
      const node = await all.withStore(), book = node.actor("book", "1");
      node.host("room", shop, kinds[from]);
      const newer = await deploy("new");
      await all.settle(book.ask({ type: "note", item: "0" }));
      await all.settle(newer.stop());
      const older = await deploy("old");
      for (const item of ITEMS) {
        await all.ask(node, "1", { type: "sell", item });
      }
      await all.pass(12_000);
      await assert.rejects(all.settle(book.snapshot()), /no longer exists/);
      if (cure === "its deletion") await all.settle(book.delete());
      else {
        await deploy("new");
        await all.settle(older.stop());
      }
      await all.pass(5_000);
      const { context } = await all.settle<any>(book.snapshot());
      assert.equal(context.items, (cure === "its deletion" ? "" : "0") + ITEMS);
      assert.deepEqual(all.seen("message_dropped"), []);
    });
  }
}
