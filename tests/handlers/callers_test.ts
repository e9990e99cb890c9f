/**
 * What pages, Erlang processes and operators learn of a handler that refuses or throws.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import { t } from "rookery/erlang";
import { atom, format, tuple } from "rookery/etf";
import { fromHandlers } from "rookery";
import { recentEvents } from "rookery/inspector";
import { Cluster, kinds, name, testKinds } from "../postpone/cluster.ts";
import { testPages } from "../postpone/pages.ts";
import { alone } from "./cases.ts";

const bug = (): never => {
  const fields = { code: "refused", reason: "db.internal" };
  throw Object.assign(new Error("No connection"), fields);
};

const key = new TextEncoder().encode("1");

const shop = fromHandlers({
  context: { sold: "", notes: "" },
  handlers: {
    buy: ({ refuse }) => refuse("sold_out"),
    crash: bug,
    note: () => 1,
  },
  work: {
    order: ({ refuse }) => refuse({ missing: 3 }),
    slow: bug,
    call: () => "hello",
  },
});

testPages(
  kinds,
  "a page gets the reason of a refusal, and nothing of another error",
  async (site, cluster) => {
    await site.start({}, {}, shop);
    const { actor } = await site.page();
    const errorOf = (type: string): Promise<any> =>
      cluster.settle(
        actor.ask({ type }).then(assert.fail, (error: unknown) => error),
      );
    assert.equal(await cluster.settle(actor.ask({ type: "call" })), "hello");
    for (
      const [type, given] of [
        ["buy", "sold_out"],
        ["order", {
          missing: 3,
        }],
      ] as const
    ) {
      const { code, reason } = await errorOf(type);
      assert.deepEqual([code, reason], ["refused", given]);
    }
    assert.deepEqual(site.errors, []);
    for (const type of ["crash", "slow"]) {
      const error = await errorOf(type);
      assert.deepEqual([error.code, error.reason], ["refused", undefined]);
      assert.doesNotMatch(
        JSON.stringify([error, error.message]),
        /db\.internal|No connection/,
      );
    }
    assert.equal(
      site.errors.filter((error) => /No connection/.test(`${error}`)).length,
      2,
    );
  },
);

testKinds(
  kinds,
  "an Erlang process gets answers, refusals and errors, also without a described reply",
  async (cluster) => {
    const erlang = {
      call: { reply: t.text },
      note: {},
      buy: {},
      order: { reply: t.int },
      slow: {},
    };
    const { node } = await alone(cluster, shop, { erlang });
    const process = node.erlang.actor({ name, node: node.name });
    const answers = await cluster.settle(Promise.all(
      Object.keys(erlang).map((type) =>
        process.call(
          cluster.kind === "named" ? atom(type) : tuple(key, atom(type)),
        )
      ),
    ));
    assert.deepEqual(answers.map((term) => format(term)), [
      '<<"hello">>',
      "ok",
      '{error,{refused,<<"sold_out">>}}',
      '{error,{refused,#{<<"missing">> => 3}}}',
      '{error,<<"slow failed: No connection: No connection">>}',
    ]);
  },
);

testKinds(
  kinds,
  "an Erlang process gets a refusal whose reason is nested about as deeply as a term may be",
  async (cluster) => {
    const nested = (depth: number): unknown => depth ? [nested(depth - 1)] : 0;
    const deep = fromHandlers({
      context: {},
      handlers: {
        buy: ({ refuse }, event: { depth: number }) =>
          refuse(nested(event.depth)),
      },
    });
    const erlang = { buy: { depth: t.int } };
    const { node } = await alone(cluster, deep, { erlang });
    const process = node.erlang.actor({ name, node: node.name });
    for (let depth = 507; depth <= 511; depth++) {
      const event = tuple(atom("buy"), depth);
      const answer = await cluster.settle(
        process.call(cluster.kind === "named" ? event : tuple(key, event)),
      );
      assert.match(format(answer), /^\{error,\{refused,/, `${depth} levels`);
    }
  },
);

Deno.test("recent events show a throw as failed, and name a refusal", async () => {
  await using cluster = new Cluster("durable", {
    settings: { recent_events: true },
  });
  const { node, actor } = await alone(cluster, shop);
  await cluster.outcomes(
    ["crash", "slow", "buy"].map((type) => actor.ask({ type })),
  );
  const failed = recentEvents([node], "failed");
  assert.match(failed, /crash[^]*No connection[^]*slow[^]*No connection/);
  assert.doesNotMatch(failed, /buy/);
  assert.match(recentEvents([node], "buy"), /sold_out/);
});
