// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { optimistic } from "rookery/client";
import { movingKinds } from "./cluster.ts";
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
