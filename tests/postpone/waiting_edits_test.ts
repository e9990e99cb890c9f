// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { assign, createMachine, forwardTo } from "xstate";
import { movingKinds, outcomeOf } from "./cluster.ts";
import { shop, testPages } from "./pages.ts";

// A host forgets the marks of edits when it reloads its actor, and they don't move with it.
for (const moves of [false, true]) {
  testPages(
    movingKinds,
    `a page shows the changes of others while its edit waits${
      moves ? ", also after a move" : ""
    }`,
    async (site, cluster) => {
      await site.start();
      const store: any = optimistic(
        (await site.page()).actor,
        ({ sold }: any, { item }: any): any => ({ sold: sold + item }),
      );
      store.subscribe({ error() {} });
      const shown = () => {
        const { sold, notes } = store.getSnapshot();
        return `${sold}|${notes}`;
      };
      await cluster.advance(1_000);
      const edit = store.send({ type: "buy", item: "a" });
      await cluster.advance(3_000);
      if (moves) {
        await cluster.startHost(shop);
        await cluster.stop(site.host);
        await cluster.advance(3_000);
      }
      await cluster.settle(site.own.ask({ type: "note", item: "x" }));
      await cluster.advance(500);
      assert.equal(shown(), "a|x");
      assert.equal(await site.open(), "a");
      await cluster.settle(edit);
      await cluster.advance(5_000);
      assert.equal(shown(), "a|x");
      assert.equal(store.getSnapshot().unconfirmed, 0);
    },
  );
}

/** Notes each purchase itself, and forwards it to a shop. */
const mall = createMachine(
  {
    context: { sold: "", notes: "" },
    invoke: { id: "shop", src: "shop" },
    on: {
      buy: {
        actions: [
          assign({ sold: ({ context, event }) => context.sold + event.item }),
          forwardTo("shop"),
        ],
      },
      open: { actions: forwardTo("shop") },
      note: { actions: assign({ notes: "x" }) },
    },
  },
  { actors: { shop } },
);

testPages(
  movingKinds,
  "an edit that waits at a child shows once, since the parent has taken it",
  async (site, cluster) => {
    await site.start({}, {}, mall);
    const store: any = optimistic(
      (await site.page()).actor,
      ({ sold }: any, { item }: any): any => ({ sold: sold + item }),
    );
    const shown = new Set<string>();
    store.subscribe({ next: ({ sold }: any) => shown.add(sold), error() {} });
    await cluster.advance(1_000);
    const edit = store.send({ type: "buy", item: "a" });
    await cluster.advance(3_000);
    // This makes the host send the page a new snapshot, with the edits that wait.
    site.own.send({ type: "note" });
    await cluster.advance(3_000);
    await site.open();
    await cluster.settle(edit);
    assert.deepEqual([...shown], ["", "a"]);
  },
);

testPages(
  movingKinds,
  "the retry of an ask whose event has waited in a child gets its reply, and doesn't repeat the parent's step",
  async (site, cluster) => {
    await site.start({}, {}, mall);
    const { actor } = await site.page(), buy = { type: "buy", item: "a" };
    const { id } = await cluster.settle<any>(
      actor.ask(buy, { timeoutMs: 500 }).catch((error: unknown) => error),
    );
    await cluster.advance(2_000);
    await site.open();
    const retry = outcomeOf(actor.ask(buy, { id }));
    assert.equal(await cluster.settle(retry), "a");
    assert.equal((await cluster.contextOf(site.own)).sold, "a");
  },
);
