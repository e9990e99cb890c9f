/** An error without `isUncertain` means that the event hasn't counted, and won't. A program may then send a new one. */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { fromHandlers } from "rookery";
import { type Cluster, name } from "../postpone/cluster.ts";
import { testPages } from "../postpone/pages.ts";

const errorOf = (cluster: Cluster, call: Promise<unknown>): Promise<any> =>
  cluster.settle(call.then(() => assert.fail("It has resolved"), Object));

testPages(
  ["durable"],
  "a call to an actor that is parked is uncertain if the actor has taken its event",
  async (site, cluster) => {
    let isDown = true;
    const till = fromHandlers({
      context: { sold: "" },
      handlers: { buy: ({ context }, { item }: any) => context.sold += item },
      work: {
        async order({ context, step }, { item }: any) {
          await step("charge", async () => {
            await cluster.sleep(1_000);
            if (isDown) throw new Error("The bank is down");
          });
          context.sold += item;
        },
      },
    });
    await site.start({ work: { order: { attempts: 1 } } }, {}, till as any);
    const { actor } = await site.page();
    const buy = (item: string, id?: string) =>
      actor.ask({ type: "buy", item }, { id });
    const outcomeOf = async (call: Promise<unknown>) => {
      const { code, isUncertain } = await errorOf(cluster, call);
      return `${code}, ${isUncertain ? "uncertain" : "certain"}`;
    };
    const taken = [actor.ask({ type: "order", item: "a" }), buy("b", "own")];
    taken.forEach((call) => call.catch(() => {}));
    for (const call of taken) {
      assert.equal(await outcomeOf(call), "parked, uncertain");
    }
    assert.equal(await outcomeOf(buy("b", "own")), "parked, uncertain");
    assert.equal(await outcomeOf(buy("c")), "parked, certain");
    const own = site.host.actor(name, "1") as any,
      later = { type: "buy", item: "d" };
    assert.doesNotMatch(
      (await errorOf(cluster, own.ask(later))).message,
      /owes/,
    );
    assert.match(
      String(site.errors),
      /is parked: .* It has the event, and still owes the reply/,
    );
    isDown = false;
    await cluster.settle(own.retry());
    await cluster.advance(2_000);
    assert.equal((await cluster.contextOf(own)).sold, "ab");
  },
);

testPages(
  ["durable"],
  "a retry that times out before it is sent is as uncertain as the first call",
  async (site, cluster) => {
    await site.start();
    const { actor } = await site.page();
    const note = (item: string, options: object) =>
      errorOf(cluster, actor.send({ type: "note", item }, options));
    site.authorizeMs = 2_000;
    const first = await note("a", { timeoutMs: 1_000 });
    assert.ok(first.isUncertain);
    site.reroute(undefined);
    const ahead = actor.send({ type: "note", item: "b" });
    ahead.catch(() => {});
    await cluster.advance(3_000);
    for (const id of [first.id, "own", undefined]) {
      const { code, isUncertain } = await note("a", { id, timeoutMs: 1 });
      assert.deepEqual([code, isUncertain], ["timeout", id !== undefined]);
    }
    site.reroute(0);
    await cluster.settle(ahead);
  },
);
