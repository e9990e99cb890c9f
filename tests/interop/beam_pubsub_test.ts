import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { needs } from "../support/needs.ts";
import { assertNoCrash, connectedPair } from "./beam_pair.ts";
import { someOf } from "../support/sim_scenario.ts";

const script = fileURLToPath(
  new URL("../support/beam/pubsub.exs", import.meta.url),
);

for (const poolSize of someOf("pool size", [1, 3])) {
  Deno.test({
    name:
      `messages of Phoenix.PubSub arrive in both directions with a pool of ${poolSize}`,
    ignore: needs("ip", "erl", "elixir"),
  }, async () => {
    await using pair = await connectedPair();
    const { beam, rookery, nodeAtom } = pair;
    await beam.eval(`
      Code.require_file(${JSON.stringify(script)})
      apply(Phoenix.PubSub, :start, [Shop.PubSub, ${poolSize}])`);
    await beam.inbox("orders");
    await beam.evalIn(
      "orders",
      `apply(Phoenix.PubSub, :subscribe, ["orders"])`,
    );
    await rookery.run(({ node, actors: { t }, etf }) => {
      const print = (inbox: string, message: unknown) =>
        console.log(JSON.stringify({ inbox, message }));
      const orders = node.pubsub("Shop.PubSub", {
        placed: { id: t.int, item: t.text },
      });
      orders.subscribe("orders", (event) => print("typed", event));
      const stop = orders.subscribe("orders", () => print("stopped", "heard"));
      stop();
      const raw = node.pubsub("Shop.PubSub");
      raw.subscribe("orders", (term) => print("raw", etf.format(term)));
    });
    await beam.until(
      `:pg.get_members(Phoenix.PubSub, Shop.PubSub.Adapter) |> Enum.any?(&node(&1) == ${nodeAtom})`,
      "true",
    );
    await beam.until(
      `:pg.get_members(Phoenix.PubSub, :"Elixir.Shop.PubSub.Adapter${
        poolSize === 1 ? "" : `_${poolSize}`
      }") |> length()`,
      "2",
    );
    const broadcast = (message: string) =>
      beam.eval(
        `apply(Phoenix.PubSub, :broadcast, [Shop.PubSub, "orders", ${message}])`,
      );
    await broadcast(`{:cancelled, 6}`);
    await broadcast(`{:placed, 7, "tea"}`);
    // A description leaves out what it doesn't fit.
    assert.equal(
      await rookery.nextMessage("raw", /./),
      "{cancelled,6}",
    );
    assert.equal(
      await rookery.nextMessage("raw", /./),
      '{placed,7,<<"tea">>}',
    );
    await rookery.nextMessage("typed", /object/);
    assert.match(await beam.nextMessage("orders", /placed/), /7, "tea"/);

    await rookery.run(({ node, actors: { t } }) => {
      node.pubsub("Shop.PubSub", { shipped: { id: t.int } })
        .broadcast("orders", { type: "shipped", id: 7 });
    });
    assert.equal(
      await beam.nextMessage("orders", /shipped/),
      "{:shipped, 7}",
    );
    assert.equal(await rookery.nextMessage("raw", /./), "{shipped,7}");
    assertNoCrash(rookery);
  });
}
