// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { assign, createMachine } from "xstate";
import { kinds, testKinds } from "../postpone/cluster.ts";

class Amount {
  readonly currency = "EUR";
  readonly #cents = 500;

  get cents(): number {
    return this.#cents;
  }
}

class Price extends Amount {}

const href = "https://example.test/pay?order=1";

const keeper = createMachine({
  context: { kept: undefined },
  on: { keep: { actions: assign({ kept: ({ event }) => event.value }) } },
});

testKinds(kinds, "a URL arrives whole", async (cluster) => {
  const { actor } = await cluster.run(keeper);
  await cluster.settle(actor.ask({ type: "keep", value: [new URL(href)] }));
  const [link] = (await cluster.contextOf(actor)).kept;
  assert(link instanceof URL);
  assert.equal(link.href, href);
});

testKinds(
  kinds,
  "a getter that a snapshot has lost throws, also after it was sent on and stored",
  async (cluster) => {
    const { actor, host, caller } = await cluster.run(keeper);
    const context = () => ({ lines: [{ total: new Price() }] });
    host.spawn("order", createMachine({ context }));
    await cluster.meet();
    for (const node of [host, caller]) {
      const order: any = await cluster.settle(node.actor("order").snapshot());
      const [{ total }] = order.context.lines;
      await cluster.settle(actor.ask({ type: "keep", value: total }));
      for (const each of [total, (await cluster.contextOf(actor)).kept]) {
        assert.throws(
          () => each.cents,
          /Cannot read context\.lines\[0\]\.total\.cents: .*registerClass/,
        );
        assert.equal(JSON.stringify(each), '{"currency":"EUR"}');
        assert.deepEqual(structuredClone(each), { currency: "EUR" });
      }
    }
  },
);
