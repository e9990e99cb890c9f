import assert from "node:assert/strict";
import { cookie } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { assertNoCrash, connectedPair, spawnCounter } from "./beam_pair.ts";

Deno.test({
  name: "remote procedure calls",
  ignore: needs("ip", "erl", "elixir", "erl_call"),
}, async (t) => {
  await using pair = await connectedPair();
  const { lan, beam, rookery, nodeAtom } = pair;

  await t.step(
    "Elixir calls the functions that a program offers, and no others",
    async () => {
      await rookery.run(({ node, etf, shared }) => {
        const held = new Promise((release) => shared.set("release", release));
        node.functions({
          Prices: {
            quote: (item: string, { vat = 0 } = {}) => ({
              item,
              price: 250 + vat,
            }),
            later: async (ms: number) => {
              await new Promise((done) => setTimeout(done, ms));
              return [etf.atom("done"), ms];
            },
            held: () => held,
            fail: () => {
              throw new RangeError("sold out");
            },
            nothing: () => {},
          },
          erlang_style: {
            sum: (numbers: number[]) => numbers[0]! + numbers[1]!,
          },
        });
      });
      const call = (module: string, name: string, args: string) => [
        `:erpc.call(${nodeAtom}, ${module}, ${name}, ${args})`,
        `:rpc.call(${nodeAtom}, ${module}, ${name}, ${args})`,
        `:rpc.block_call(${nodeAtom}, ${module}, ${name}, ${args})`,
        `:rpc.multicall([${nodeAtom}], ${module}, ${name}, ${args}) |> elem(0) |> hd()`,
      ];
      const cases = [
        [
          call("Prices", ":quote", '["tea"]'),
          '%{"item" => "tea", "price" => 250}',
        ],
        [
          call("Prices", ":quote", '["tea", %{vat: 5}]'),
          '%{"item" => "tea", "price" => 255}',
        ],
        [call("Prices", ":later", "[5]"), "[:done, 5]"],
        [call("Prices", ":nothing", "[]"), "nil"],
        [call(":erlang_style", ":sum", "[[1, 2]]"), "3"],
      ] as const;
      for (const [expressions, wanted] of cases) {
        for (const expression of expressions) {
          assert.equal(await beam.eval(expression), wanted, expression);
        }
      }
      assert.match(
        await beam.eval(`:rpc.call(${nodeAtom}, Prices, :fail, [])`),
        /^\{:badrpc, \{:EXIT, \{\{\{?:rookery_crash, "RangeError: sold out"/,
      );
      await assert.rejects(
        beam.eval(`:erpc.call(${nodeAtom}, Prices, :fail, [])`),
        /sold out/,
      );
      for (const other of ["Prices, :steal", "System, :halt", ":os, :cmd"]) {
        assert.match(
          await beam.eval(`:rpc.call(${nodeAtom}, ${other}, [])`),
          /:badrpc, \{:EXIT, \{:undef/,
          other,
        );
      }
      // The answer arrives after the caller has given up.
      assert.match(
        await beam.eval(`:rpc.call(${nodeAtom}, Prices, :held, [], 20)`),
        /:badrpc, :timeout/,
      );
      await rookery.run(({ shared }) =>
        (shared.get("release") as () => void)()
      );
      assert.equal(
        await beam.eval(`:rpc.cast(${nodeAtom}, Prices, :nothing, [])`),
        "true",
      );
      // Neither the late answer nor the cast has harmed the node or the connection.
      assert.equal(
        await beam.eval(`:rpc.call(${nodeAtom}, Prices, :nothing, [])`),
        "nil",
      );
      // The node prints its reply after its earlier events, so all of those have been read by then.
      await rookery.run(() => {});
      assert.deepEqual(
        rookery.events.filter(({ type }) => type === "node_down"),
        [],
      );
      assertNoCrash(rookery);
    },
  );

  await t.step(
    "rpc:sbcast reaches an actor, and erl_call calls a function",
    async () => {
      await spawnCounter(rookery);
      assert.equal(
        await beam.eval(":rpc.sbcast(:counter, {:add, 2})"),
        `{[${nodeAtom}], [:"${beam.node}"]}`,
      );
      assert.equal(
        await beam.eval(`GenServer.call({:counter, ${nodeAtom}}, :count)`),
        "2",
      );
      assert.equal(
        await beam.eval(`:rpc.sbcast([${nodeAtom}], :nobody, :flush)`),
        `{[], [${nodeAtom}]}`,
      );

      await rookery.run(({ node }) => {
        node.functions({ sums: { add: (a: number, b: number) => a + b } });
      });
      const erlCall = (...args: string[]): Promise<string> =>
        lan.host(1).run([
          ...[
            "erl_call",
            "-name",
            rookery.node,
            "-c",
            cookie,
            "-timeout",
            "60",
          ],
          ...["-h", "probe", ...args],
        ]);
      assert.equal(await erlCall("-a", "sums add [1, 2]"), "3");
      assert.equal(
        await erlCall("-fetch_stdout", "-a", "sums add [3, 4]"),
        "7",
      );
      assert.match(await erlCall("-a", "erlang halt"), /badrpc.*undef/);
      assertNoCrash(rookery);
    },
  );
});
