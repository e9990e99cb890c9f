/**
 * Typed actors and Elixir processes that exchange tuples, which are events.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { assertNoCrash, connectedPair } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

Deno.test({
  name: "events between typed actors and Elixir processes",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;

  await t.step(
    "Elixir calls, casts to and sends to a typed actor, which other actors use as well",
    async () => {
      await rookery.run(({ node, actors }) => {
        const { prices, priceEvents } = actors;
        node.spawn("prices", prices, {
          erlang: priceEvents,
          groups: ["prices"],
        });
      });
      const call = (request: string) =>
        beam.eval(`GenServer.call({:prices, ${nodeAtom}}, ${request})`);

      assert.equal(await call('{:quote, "tea"}'), "{:ok, 250}");
      assert.equal(await call('{:quote, "salt"}'), ":sold_out");
      // An event without a reply can be called, too.
      assert.equal(await call('{:set, "salt", 90}'), ":ok");
      assert.equal(await call('{:quote, "salt"}'), "{:ok, 90}");
      await beam.eval(
        `GenServer.cast({:prices, ${nodeAtom}}, {:set, "tea", 260})`,
      );
      assert.equal(await call('{:quote, "tea"}'), "{:ok, 260}");
      await beam.eval(`send({:prices, ${nodeAtom}}, {:set, "tea", 270})`);
      assert.equal(await call('{:quote, "tea"}'), "{:ok, 270}");
      // Nobody gets the answer, and nothing fails.
      await beam.eval(
        `GenServer.cast({:prices, ${nodeAtom}}, {:quote, "tea"})`,
      );

      const ours = await rookery.run(({ node }) =>
        node.actor("prices").ask({ type: "quote", item: "tea" })
      );
      assert.deepEqual(ours, { type: "ok", price: 270 });
      assert.equal(await call(":forget"), ":ok");
      assert.equal(await call('{:quote, "tea"}'), ":sold_out");

      for (const wrong of ["{:quote, 1}", "{:quote}", "{:quot, 1}", "7"]) {
        assert.equal(await call(wrong), "{:error, :not_understood}", wrong);
      }
      assert.equal(await call('{:fail, "too late"}'), '{:error, "too late"}');
      await beam.eval(`GenServer.cast({:prices, ${nodeAtom}}, {:quote, 1})`);
      const drop = await rookery.waitFor("message_dropped");
      assert.equal(drop.to, "prices");
      assert.match(`${drop.reason}`, /^no event fits: \{quote,1\}$/);

      // The answer comes after the caller has given up. It is dropped, as between GenServers.
      const late = `{:fail, "late"}`;
      assert.equal(
        await beam.eval(`
      try do
        GenServer.call({:prices, ${nodeAtom}}, ${late}, 20)
      catch
        :exit, {:timeout, _} -> :ok
      end
      Process.sleep(300)
      Process.info(self(), :messages)`),
        "{:messages, []}",
      );

      // A crash reaches the caller as the exit of the process, and the next call finds the new one.
      const crash = await beam.eval(
        `catch_exit = try do
      GenServer.call({:prices, ${nodeAtom}}, {:fail, "crash"})
    catch
      :exit, {{{:rookery_crash, why}, _stack}, _call} -> why
    end`,
      );
      assert.equal(crash, '"Error: out of cheese"');
      await beam.until(
        `try do
      GenServer.call({:prices, ${nodeAtom}}, {:quote, "tea"})
    catch
      :exit, _ -> :restarting
    end`,
        "{:ok, 250}",
      );
      assertNoCrash(rookery);
    },
  );

  await t.step(
    "a typed handle calls, casts to and sends to a GenServer",
    async () => {
      await beam.eval(`
    defmodule Shop.Stock do
      use GenServer
      def init(stock), do: {:ok, stock}
      def handle_call({:left, article}, _from, stock), do: {:reply, Map.get(stock, article, 0), stock}
      def handle_call(:all, _from, stock), do: {:reply, Map.keys(stock), stock}
      def handle_cast({:add, article, count}, stock), do: {:noreply, Map.put(stock, article, count)}
      def handle_info({:sold, article}, stock), do: {:noreply, Map.update!(stock, article, & &1 - 1)}
    end
    GenServer.start(Shop.Stock, %{"tea" => 3, "odd" => :many}, name: Shop.Stock)`);
      const result = await rookery.run(
        async ({ node, actors: { t } }, shop) => {
          const stock = node.process(`Elixir.Shop.Stock@${shop}`, {
            left: { article: t.text, reply: t.int },
            all: { reply: t.list(t.text) },
            add: { article: t.text, count: t.int },
            sold: { article: t.text },
          });
          const left = () => stock.ask({ type: "left", article: "tea" });
          const failure = (work: Promise<unknown>) =>
            work.then(() => "no failure", String);
          const before: number = await left();
          stock.cast({ type: "add", article: "tea", count: 8 });
          stock.send({ type: "sold", article: "tea" });
          return {
            before,
            after: await left(),
            all: await stock.ask({ type: "all" }),
            odd: await failure(stock.ask({ type: "left", article: "odd" })),
            wrong: await failure(
              stock.ask({ type: "left", article: 7 as unknown as string }),
            ),
          };
        },
        beam.node,
      );
      assert.deepEqual(result, {
        before: 3,
        after: 7,
        all: ["odd", "tea"],
        odd:
          `TypeError: Elixir.Shop.Stock on ${beam.node} answered "left" with many, which is not of type integer()`,
        wrong:
          'TypeError: Cannot send "left": article: 7 is not of type String.t()',
      });
    },
  );
});
