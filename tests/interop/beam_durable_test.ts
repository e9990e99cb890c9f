import assert from "node:assert/strict";
import { secret } from "../support/account.ts";
import { Beam } from "../support/beam/beam.ts";
import { driverCommand, PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { assertNoCrash } from "./beam_pair.ts";

Deno.test({
  name:
    "Elixir calls a durable actor by key, and each deposit counts once although a node is killed",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  await using made = new AsyncDisposableStack();
  const folder = made.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const lan = made.use(await segment(3));
  const beam = made.use(await Beam.start(lan.host(2)));
  const start = async (host: number): Promise<PlainNode> => {
    const rookery = made.use(
      await PlainNode.start(lan.host(host), {
        command: driverCommand("-A"),
        durable: { store: `${folder}/accounts.db` },
      }),
    );
    await rookery.run(({ node, actors }) =>
      node.host("account", actors.account, { erlang: actors.accountEvents })
    );
    assert.equal(await beam.eval(`Node.connect(:"${rookery.node}")`), "true");
    return rookery;
  };
  await beam.eval(":pg.start(:pg)");
  const first = await start(0), second = await start(1);
  await beam.until("length(:pg.get_members(:account))", "2");
  const call = (to: PlainNode, request: string): Promise<string> =>
    beam.eval(`GenServer.call({:account, :"${to.node}"}, ${request}, 15_000)`);

  for (
    const [request, answer] of [
      ['{"é/1", {:deposit, 5}, "first"}', ":ok"],
      ['{"é/1", :balance}', "5"],
      ['{"other", :balance}', "0"],
      ['{"é/1", :close}', "{:error, :unhandled}"],
      ['{"é/1", :silent}', "{:error, :no_reply}"],
      ['{"é/1", :fail}', `{:error, "${secret}"}`],
      ...[
        ":balance",
        "{1, :balance}",
        '{"1"}',
        '{"1", {:withdraw, 1}}',
        '{"1", :balance, nil}',
      ].map((wrong) => [wrong, "{:error, :not_understood}"]),
    ]
  ) assert.equal(await call(first, request!), answer, request);
  assert.match(await call(first, '{"", :balance}'), /^\{:error, "Invalid key/);
  await beam.eval(
    `GenServer.cast({:account, :"${first.node}"}, {"é/1", :fail})`,
  );
  await first.waitFor("message_dropped", { to: "account/é/1" });

  await beam.inbox("progress");
  await beam.eval(`spawn(fn ->
    for n <- 1..100 do
      if n == 10, do: send(:progress, :going)
      request = {"é/1", {:deposit, 1}, "deposit-#{n}"}
      try do
        :ok = GenServer.call({:account, :"${first.node}"}, request, 15_000)
      catch
        :exit, _ -> :ok = GenServer.call({:account, :"${second.node}"}, request, 15_000)
      end
    end
    send(:progress, :finished)
  end)`);
  await beam.nextMessage("progress", /going/);
  first.process.kill("SIGKILL");
  await beam.nextMessage("progress", /finished/);
  assert.equal(await call(second, '{"é/1", {:deposit, 5}, "first"}'), ":ok");
  assert.equal(await call(second, '{"é/1", :balance}'), "105");
  await beam.until("length(:pg.get_members(:account))", "1");
  assertNoCrash(second);
});
