/**
 * Calls, casts and messages between Rookery actors and BEAM processes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { connectedPair, spawnCounter } from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

/** How OTP and the test report that they gave up waiting. */
const unanswered = /time ?out|\d+ ms passed/;

Deno.test({
  name: "calls between a Rookery node and a BEAM node",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;
  await spawnCounter(rookery);
  await beam.eval("Counter.start(:counter)");

  await t.step(
    "an Elixir process can call, cast and send to a Rookery actor",
    async () => {
      const counter = `{:counter, ${nodeAtom}}`;
      assert.equal(
        await beam.eval(`GenServer.call(${counter}, {:add, 2})`),
        "2",
      );
      await beam.eval(`GenServer.cast(${counter}, {:add, 3})`);
      await beam.eval(`send(${counter}, {:add, 4})`);
      assert.equal(await beam.eval(`GenServer.call(${counter}, :count)`), "9");
      // The same by pid.
      assert.equal(
        await beam.eval(`
      pid = GenServer.call(${counter}, :pid)
      send(pid, {:add, 1})
      {node(pid), GenServer.call(pid, :count)}`),
        `{${nodeAtom}, 10}`,
      );
    },
  );

  await t.step(
    "a Rookery actor returns every kind of term unchanged",
    async () => {
      assert.equal(
        await beam.eval(`
      terms = [
        :ok, :"größe", nil, true, 0, 255, 256, -1, 2_147_483_648, -9_007_199_254_740_993, 2 ** 4_000, 1.5, -0.0,
        "", "text", <<5::3>>, :binary.copy("x", 100_000), [], [1, 2], 'charlist', [1 | 2], {}, {1}, List.to_tuple(Enum.to_list(1..300)),
        %{}, %{"a" => 1, :a => 2, 1 => %{nil => []}}, MapSet.new([1, 2]), ~D[2024-02-29], self(), make_ref(), hd(Port.list()),
        &Enum.map/2, fn x -> x + 1 end, Enum.to_list(1..10_000)
      ]
      for term <- terms, GenServer.call({:counter, ${nodeAtom}}, {:echo, term}) !== term, do: term`),
        "[]",
      );
    },
  );

  await t.step(
    "a typed handle rejects calls to an Erlang process and says what to use instead",
    async () => {
      const seen = await rookery.run(async ({ node, etf }, beamNode) => {
        const pid = await node.erlang.rpc(beamNode, "erlang", "whereis", [
          etf.atom("init"),
        ]);
        const actor = node.actor(pid as InstanceType<typeof etf.Pid>);
        actor.send({ type: "hello" });
        return await actor.ask({ type: "hello" }).catch(String);
      }, beam.node);
      assert.equal(
        seen,
        `ActorError: ${beam.node} is not a Rookery node. Use node.erlang to call its processes`,
      );
      const { reason } = await rookery.waitFor("message_dropped", {
        event: "hello",
      });
      assert.equal(reason, "foreign");
    },
  );

  await t.step(
    "a Rookery node can call, cast and send to a GenServer, by name and by pid",
    async () => {
      const seen = await rookery.run(async ({ node, etf }, beamNode) => {
        const { atom, format, tuple } = etf;
        const counter = node.erlang.actor(`counter@${beamNode}`);
        const first = await counter.call(tuple(atom("add"), 2));
        counter.cast(tuple(atom("add"), 3));
        counter.send(tuple(atom("add"), 4));
        const pid = await node.erlang.rpc(beamNode, "erlang", "whereis", [
          atom("counter"),
        ]);
        if (!(pid instanceof etf.Pid)) throw new Error(format(pid));
        const second = await node.erlang.actor(pid).call(atom("count"));
        return [first, second].map((term) => format(term));
      }, beam.node);
      assert.deepEqual(seen, ["2", "9"]);
    },
  );

  await t.step(
    "a failed call to a GenServer rejects with the reason: noproc, timeout or exit",
    async () => {
      const failures = await rookery.run(async ({ node, etf }, beamNode) => {
        const { atom, format, tuple } = etf;
        type Request = Parameters<typeof format>[0];
        async function failure(
          name: string,
          request: Request,
          timeoutMs?: number,
        ) {
          try {
            const actor = node.erlang.actor({ name, node: beamNode });
            return format(
              await actor.call(request, timeoutMs ? { timeoutMs } : {}),
            );
          } catch (error) {
            const { code, reason } = error as {
              code: string;
              reason?: Request;
            };
            return `${code} ${reason === undefined ? "" : format(reason)}`;
          }
        }
        return [
          await failure("nobody", atom("count")),
          await failure("counter", atom("never"), 200),
          await failure("counter", tuple(atom("crash"), atom("boom"))),
        ];
      }, beam.node);
      assert.match(failures[0]!, /^noproc /);
      assert.match(failures[1]!, /^timeout /);
      assert.equal(failures[2], "exit boom");
    },
  );

  await t.step(
    "rpc() returns the result of a function on a BEAM node, and rejects if it fails",
    async () => {
      const answers = await rookery.run(async ({ node, etf }, beamNode) => {
        const { atom, format } = etf;
        const name = await node.erlang.rpc(beamNode, "erlang", "node", []);
        const sum = await node.erlang.rpc(beamNode, "lists", "sum", [[
          1,
          2,
          3,
        ]]);
        const absent = await node.erlang.rpc(beamNode, "lists", "no_such", [
          atom("x"),
        ])
          .then(
            () => "answered",
            (error) => `${error}`,
          );
        return [format(name), format(sum), absent];
      }, beam.node);
      assert.deepEqual(answers.slice(0, 2), [`'${beam.node}'`, "6"]);
      assert.match(answers[2]!, /undef/);
    },
  );

  await t.step(
    "every request that Elixir can send to a Rookery node gets a reply or an error, and no timeout",
    async () => {
      const wait = "receive do message -> message end";
      const outcomes: readonly (readonly [string, RegExp])[] = [
        [`Node.ping(${nodeAtom})`, /^:pong$/],
        [`:rpc.call(${nodeAtom}, :erlang, :node, [])`, /:badrpc/],
        [`:rpc.cast(${nodeAtom}, :erlang, :node, [])`, /^true$/],
        [
          `:rpc.multicall([node(), ${nodeAtom}], :erlang, :node, [])`,
          /:badrpc/,
        ],
        [
          `:rpc.async_call(${nodeAtom}, :erlang, :node, []) |> :rpc.yield()`,
          /:badrpc/,
        ],
        [
          `:rpc.block_call(${nodeAtom}, :erlang, :node, [])`,
          /:badrpc, .*:undef/,
        ],
        [`:rpc.server_call(${nodeAtom}, :nobody, :x, :y)`, /:error|:badrpc/],
        [`:erpc.call(${nodeAtom}, :erlang, :node, [])`, /:undef/],
        [`:erpc.multicall([${nodeAtom}], :erlang, :node, [])`, /:undef/],
        [`:rpc.call(${nodeAtom}, :erlang, :halt, [])`, /:badrpc, .*:undef/],
        [`Node.spawn(${nodeAtom}, fn -> :ok end)`, /^#PID/],
        [
          `Process.flag(:trap_exit, true); Node.spawn_link(${nodeAtom}, fn -> :ok end); ${wait}`,
          /:EXIT/,
        ],
        [`Node.spawn_monitor(${nodeAtom}, fn -> :ok end)`, /notsup|DOWN/],
        [
          `:erlang.spawn_request(${nodeAtom}, :erlang, :node, []); ${wait}`,
          /:spawn_reply, .*:error/,
        ],
        [`:global.sync()`, /^:ok$/],
        [`:global.sync([${nodeAtom}])`, /^:ok$/],
        [`:global.trans({:lock, self()}, fn -> :done end)`, /^:done$/],
        [`:global.register_name(:name, self())`, /^:yes$/],
        [`:global.set_lock({:other, self()}, [${nodeAtom}], 0)`, /^true$/],
        [
          `GenServer.call({:nobody, ${nodeAtom}}, :x, :infinity)`,
          /noproc|no process/,
        ],
        [`GenServer.call({:net_kernel, ${nodeAtom}}, :x, :infinity)`, /./],
        [`GenServer.call({:rex, ${nodeAtom}}, :x, :infinity)`, /./],
        [
          `GenServer.call({:global_name_server, ${nodeAtom}}, :x, :infinity)`,
          /./,
        ],
        [
          `GenServer.call({:application_controller, ${nodeAtom}}, :x, :infinity)`,
          /./,
        ],
        [
          `GenServer.multi_call([node(), ${nodeAtom}], :nobody, :x)`,
          /^\{\[\], /,
        ],
        [
          `Task.Supervisor.async({:tasks, ${nodeAtom}}, fn -> 1 end) |> Task.await(:infinity)`,
          /noproc|no process/,
        ],
        [
          `Process.monitor({:nobody, ${nodeAtom}}); ${wait}`,
          /:DOWN, .*:noproc/,
        ],
        [`:sys.get_state({:counter, ${nodeAtom}}, :infinity)`, /./],
        [`:sys.get_status({:counter, ${nodeAtom}}, :infinity)`, /./],
        [`:io.put_chars({:user, ${nodeAtom}}, "x")`, /./],
        [
          `Process.monitor({:counter, ${nodeAtom}}); send({:counter, ${nodeAtom}}, {:io_request, self(), :as, {:put_chars, :unicode, "x"}}); ${wait}`,
          /:io_reply, :as, \{:error/,
        ],
        [`:net_kernel.node_info(${nodeAtom}) |> elem(0)`, /^:ok$/],
        [
          `:net_adm.names(~c"10.77.0.1")`,
          /^\{:ok, \[\{('rookery'|~c"rookery"), \d+\}\]\}$/,
        ],
        [`Agent.get({:nobody, ${nodeAtom}}, & &1)`, /noproc|no process/],
        [`GenServer.stop({:nobody, ${nodeAtom}})`, /noproc|no process/],
        [`GenServer.stop({:counter, ${nodeAtom}})`, /notsup/],
        [
          `Supervisor.which_children({:nobody, ${nodeAtom}})`,
          /noproc|no process/,
        ],
        [
          `DynamicSupervisor.start_child({:nobody, ${nodeAtom}}, {Task, fn -> 1 end})`,
          /noproc|no process/,
        ],
        [
          `:mnesia.start(); :mnesia.change_config(:extra_db_nodes, [${nodeAtom}])`,
          /./,
        ],
      ];
      for (const [expression, expected] of outcomes) {
        const outcome = await beam.eval(`(${expression})`)
          .catch((error) => `${error.message}`);
        assert.match(outcome, expected, expression);
        assert.doesNotMatch(
          outcome.replace(expression, ""),
          unanswered,
          expression,
        );
      }
    },
  );
});
