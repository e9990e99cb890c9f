// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { reply } from "rookery";
import { fromSteps } from "rookery/durable";
import { assign, createMachine } from "xstate";
import { resultTerm } from "../../src/protocol/erlang/result_term.ts";
import { runView } from "../../src/serve/writable.ts";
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
        // Vue wraps state in proxies.
        assert.equal(JSON.stringify(new Proxy(each, {})), '{"currency":"EUR"}');
        assert.deepEqual(structuredClone(each), { currency: "EUR" });
      }
    }
  },
);

testKinds(
  ["keyed"],
  "what is left of an instance counts as a record in comparisons, for Erlang and in views",
  async (cluster) => {
    const { actor } = await cluster.run(
      createMachine({ context: () => ({ total: new Price() }) }),
    );
    const snapshot = await cluster.settle(actor.snapshot());
    const plain = { total: { currency: "EUR" } };
    assert.equal(snapshot.context.total.constructor, Object);
    assert.deepEqual(resultTerm(snapshot.context), resultTerm(plain));
    runView(snapshot, ({ context }) => delete context.total.currency);
    assert.equal(snapshot.context.total.currency, "EUR");
    assert.throws(
      () => runView(snapshot, ({ context }) => context.total.cents),
      /Cannot read context\.total\.cents/,
    );
  },
);

const order = createMachine({
  context: ({ spawn }) => ({ at: new Date(5), child: spawn(keeper) }),
  initial: "open",
  states: { open: { tags: "payable" } },
});

function assertIsOrder(snapshot: any): void {
  assert(snapshot.matches("open") && snapshot.hasTag("payable"));
  assert.deepEqual(snapshot.context.at, new Date(5));
}

testKinds(
  kinds,
  "a snapshot can be part of an event, a state and a reply, and keeps its methods",
  async (cluster) => {
    const machine = createMachine({
      context: { kept: undefined },
      on: {
        keep: { actions: assign({ kept: ({ event }) => event.value }) },
        get: { actions: reply(({ context }: any) => context.kept) as any },
      },
    });
    const { actor, host, caller } = await cluster.run(machine);
    const value = await cluster.settle(caller.spawn("order", order).snapshot());
    await cluster.settle(actor.ask({ type: "keep", value }));
    if (cluster.kind !== "named") {
      await cluster.startHost(machine);
      await cluster.stop(host);
    }
    assertIsOrder((await cluster.contextOf(actor)).kept);
    const answer = await cluster.settle(actor.ask({ type: "get" }));
    assertIsOrder(answer);
    assert.deepEqual(answer, value);
  },
);

testKinds(
  ["durable"],
  "a step of a workflow may return a snapshot",
  async (cluster) => {
    const { caller, host } = await cluster.run(
      fromSteps(async ({ step }) => {
        const seen: any = await step<unknown>(
          "look",
          () => host.actor("order").snapshot(),
        );
        return seen.matches("open");
      }) as any,
    );
    host.spawn("order", order);
    const flow: any = caller.actor("desk", "1");
    await cluster.settle(flow.create());
    assert.equal(
      await cluster.settle(flow.result({ timeoutMs: 100_000 })),
      true,
    );
  },
);

testKinds(
  kinds,
  "a caller learns of a thrown object whose fields are getters",
  async (cluster) => {
    class Failure {}
    for (
      const name of ["name", "message", "code", "cause", "stack", "isActorFull"]
    ) {
      Object.defineProperty(Failure.prototype, name, { get: () => "lost" });
    }
    const fail = () => {
      throw new Failure();
    };
    const { actor } = await cluster.run(createMachine({
      on: {
        ask: { actions: reply(fail) as any },
        go: { actions: assign(fail) },
      },
    }));
    for (const type of ["ask", "go"]) {
      await assert.rejects(
        cluster.settle(actor.ask({ type })),
        (error: any) => {
          assert.doesNotMatch(String(error), /Cannot read|never settled/);
          return true;
        },
      );
    }
  },
);
