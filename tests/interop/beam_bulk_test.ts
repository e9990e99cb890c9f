/**
 * Large messages, and many small ones, between a Rookery node and a BEAM node.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { assertNoCrash, connectedPair, spawnCounter } from "./beam_pair.ts";
import { isFullRun } from "../support/sim_scenario.ts";

const ignore = needs("ip", "erl", "elixir");

/** Time limit on two busy cores. */
const bulkMsMax = 60_000;

const count = isFullRun ? 100_000 : 5_000;

Deno.test({
  name: "bulk between a Rookery node and a BEAM node",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;

  await t.step(
    "messages of 20 MB arrive intact in both directions, and other calls still work",
    async () => {
      await spawnCounter(rookery);
      // The actor sends the message back.
      const [whole] = await Promise.all([
        beam.eval(
          `big = :crypto.strong_rand_bytes(20_000_000); GenServer.call({:counter, ${nodeAtom}}, {:echo, big}, :infinity) == big`,
          bulkMsMax,
        ),
        beam.eval(
          `for _ <- 1..100, do: :pong = Node.ping(${nodeAtom})`,
          bulkMsMax,
        ),
      ]);
      assert.equal(whole, "true");
      await beam.eval("Counter.start(:counter)");
      const same = await rookery.run(async ({ node, etf }, beamNode) => {
        const big = new Uint8Array(20_000_000).map((_, index) =>
          index * 31 + (index >> 8)
        );
        const back = await node.erlang.actor(`counter@${beamNode}`).call(
          etf.tuple(etf.atom("echo"), big),
          { timeoutMs: 60_000 },
        );
        return etf.equals(back, big);
      }, beam.node);
      assert.equal(same, true);
      assertNoCrash(rookery);
    },
  );

  await t.step(
    `${count} small messages arrive in order, in both directions`,
    async () => {
      await rookery.run(({ node, actors }) => {
        node.erlang.spawn("order", actors.order);
      });
      assert.equal(
        await beam.eval(
          `for number <- 1..${count}, do: send({:order, ${nodeAtom}}, number)
      GenServer.call({:order, ${nodeAtom}}, :state, :infinity)`,
          bulkMsMax,
        ),
        `{${count}, 0}`,
      );
      await beam.eval(`
    defmodule Order do
      def loop(last, wrong) do
        receive do
          {:"$gen_call", from, :state} -> GenServer.reply(from, {last, wrong}); loop(last, wrong)
          number when number == last + 1 -> loop(number, wrong)
          number -> loop(number, wrong + 1)
        end
      end
    end
    Process.register(spawn(Order, :loop, [0, 0]), :order)`);
      const state = await rookery.run(
        async ({ node, etf }, beamNode, count) => {
          const order = node.erlang.actor(`order@${beamNode}`);
          for (let number = 1; number <= count; number++) {
            // The send queue is full.
            if (!order.send(number)) {
              await new Promise((done) => setTimeout(done, 1));
            }
          }
          return etf.format(
            await order.call(etf.atom("state"), { timeoutMs: 60_000 }),
          );
        },
        beam.node,
        count,
      );
      assert.equal(state, `{${count},0}`);
      assertNoCrash(rookery);
    },
  );
});
