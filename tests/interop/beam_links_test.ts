/**
 * Links and monitors between Rookery actors and BEAM processes: crashes of processes and nodes, and network failures.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { inSoak } from "../support/soak.ts";
import {
  assertNoCrash,
  connectedPair,
  type Pair,
  spawnCounter,
} from "./beam_pair.ts";

const ignore = needs("ip", "erl", "elixir");

/** Seconds of silence after which a node is down. */
const ticktime = 8;

/** OTP checks four times per tick time, so it may notice a quarter late. Two busy cores need some time, too. */
const silentMsMax = ticktime * 1_250 + 5_000;

Deno.test({
  name: "a crash reaches monitors and links on the other node",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;

  await t.step(
    "Elixir processes receive DOWN and EXIT when a Rookery actor crashes, and can call it after its restart",
    async () => {
      await spawnCounter(rookery);
      const pid = await watchRookeryActor(pair);
      await beam.eval(
        `GenServer.cast({:counter, ${nodeAtom}}, {:crash, "out of cheese"})`,
      );
      const byName = await beam.nextMessage(
        "watch",
        /^\{:DOWN, .*\{:counter, /,
      );
      const byPid = await beam.nextMessage("watch", /^\{:DOWN, .*, #PID</);
      const exit = await beam.nextMessage("watch", /^\{:EXIT, #PID</);
      for (const message of [byName, byPid, exit]) {
        assert.match(message, /out of cheese/);
        assert.doesNotMatch(message, /noproc|noconnection/);
      }
      await beam.until(
        `(try do GenServer.call({:counter, ${nodeAtom}}, :count) catch :exit, _ -> :gone end)`,
        "0",
      );
      const successor = await beam.eval(
        `GenServer.call({:counter, ${nodeAtom}}, :pid)`,
      );
      assert.notEqual(successor, pid);
      // A monitor of the old pid fires at once.
      assert.match(
        await beam.eval(`
      Process.monitor(Agent.get(:seen, & &1))
      receive do message -> message end`),
        /^\{:DOWN, .*:noproc\}$/,
      );
      assertNoCrash(rookery);
    },
  );

  await t.step(
    "a Rookery actor that monitors and links a GenServer is notified of its crash",
    async () => {
      await watchBeamProcess(pair);
      await beam.eval("GenServer.cast(:counter, {:stop, {:out_of, :cheese}})");
      assert.match(
        await rookery.nextMessage("watch", /^down /),
        /^down counter@.* \{out_of,cheese\}$/,
      );
      assert.match(
        await rookery.nextMessage("watch", /^exit /),
        /\{out_of,cheese\}$/,
      );
      assertNoCrash(rookery);
    },
  );
});

Deno.test({
  name: "the end of a process has its reason on the other node",
  ignore,
}, async (t) => {
  await using pair = await connectedPair();
  const { beam, rookery, nodeAtom } = pair;
  await beam.inbox("watch");

  await t.step(
    "Elixir monitors get `shutdown` from a stopped Rookery actor and `normal` from a completed one",
    async () => {
      await rookery.run(({ node, actors, shared }) => {
        const counter = node.erlang.spawn(
          "counter",
          actors.counter(() => counter.pid),
        );
        shared.set("counter", counter);
        node.erlang.spawn("brief", actors.brief, { restart: "temporary" });
      });
      await beam.evalIn("watch", `Process.monitor({:counter, ${nodeAtom}})`);
      await beam.evalIn("watch", `Process.monitor({:brief, ${nodeAtom}})`);
      // A monitor that arrives after the stop gets `noproc`. This call follows the monitors, so its reply shows that they arrived.
      await beam.evalIn(
        "watch",
        `GenServer.call({:counter, ${nodeAtom}}, :count)`,
      );
      await rookery.run(({ shared }) => {
        (shared.get("counter") as { stop(): void }).stop();
      });
      assert.match(await beam.nextMessage("watch", /:counter/), /:shutdown\}$/);
      await beam.eval(`GenServer.cast({:brief, ${nodeAtom}}, :finish)`);
      assert.match(await beam.nextMessage("watch", /:brief/), /:normal\}$/);
    },
  );

  await t.step(
    "a crash ends linked processes on the other node, in both directions",
    async () => {
      await rookery.run(({ node, actors }) => {
        const counter = node.erlang.spawn(
          "linked",
          actors.counter(() => counter.pid),
          {
            restart: "temporary",
          },
        );
      });
      await beam.evalIn("watch", `Process.monitor({:linked, ${nodeAtom}})`);
      await beam.eval(`
    spawn(fn -> Process.link(GenServer.call({:linked, ${nodeAtom}}, :pid)); exit(:cut) end)`);
      assert.match(await beam.nextMessage("watch", /:linked/), /:cut\}$/);

      await beam.eval("Counter.start(:server)");
      await beam.evalIn("watch", "Process.monitor(:server)");
      await rookery.run(async ({ node, etf, actors }, beamNode) => {
        const server = await node.erlang.rpc(beamNode, "erlang", "whereis", [
          etf.atom("server"),
        ]);
        const doomed = node.erlang.spawn(
          "doomed",
          actors.counter(() => doomed.pid),
        );
        doomed.link(server as InstanceType<typeof etf.Pid>);
        node.erlang.actor({ name: "doomed", node: node.name }).cast(
          etf.tuple(etf.atom("crash"), "out of cheese"),
        );
      }, beam.node);
      assert.match(await beam.nextMessage("watch", /:server/), /out of cheese/);
    },
  );
});

// In the gate, the next test gets `noconnection` on both sides, and sim/distribution_trouble_test.ts kills a node.
Deno.test(
  inSoak({
    name:
      "when one node is killed, monitors and links on the other get `noconnection`",
    ignore,
  }),
  async () => {
    {
      await using pair = await connectedPair();
      const { beam, rookery } = pair;
      await rookery.run(({ node, actors }) => {
        const counter = node.erlang.spawn(
          "counter",
          actors.counter(() => counter.pid),
        );
      });
      await watchRookeryActor(pair);
      await beam.evalIn("watch", ":net_kernel.monitor_nodes(true)");
      await rookery.kill();
      await beam.nextMessage(
        "watch",
        /^\{:DOWN, .*\{:counter, .*:noconnection\}$/,
      );
      await beam.nextMessage("watch", /^\{:DOWN, .*, #PID<.*:noconnection\}$/);
      await beam.nextMessage("watch", /^\{:EXIT, #PID<.*:noconnection\}$/);
      await beam.nextMessage("watch", /^\{:nodedown, /);
    }
    await using pair = await connectedPair();
    const { beam, rookery } = pair;
    await watchBeamProcess(pair);
    await beam.kill();
    await rookery.waitFor("node_down", { node: beam.node });
    await rookery.nextMessage("watch", /^down counter@.* noconnection$/);
    await rookery.nextMessage("watch", /^exit .* noconnection$/);
    assertNoCrash(rookery);
  },
);

Deno.test({
  name:
    "after a network failure, both sides get `noconnection` within the tick time, and can reconnect when it ends",
  ignore,
}, async () => {
  await using pair = await connectedPair(
    { erl: `-kernel net_ticktime ${ticktime}` },
    { distribution: { net_ticktime: ticktime } },
  );
  const { beam, rookery, nodeAtom, lan } = pair;
  await spawnCounter(rookery);
  await watchRookeryActor(pair);
  await beam.evalIn("watch", ":net_kernel.monitor_nodes(true)");
  await watchBeamProcess(pair);
  await lan.host(0).interfaceDown();
  await Promise.all([
    beam.nextMessage(
      "watch",
      /^\{:DOWN, .*\{:counter, .*:noconnection\}$/,
      silentMsMax,
    ),
    beam.nextMessage("watch", /^\{:EXIT, #PID<.*:noconnection\}$/, silentMsMax),
    beam.nextMessage("watch", /^\{:nodedown, /, silentMsMax),
    rookery.waitFor("node_down", { node: beam.node }, silentMsMax),
    rookery.nextMessage("watch", /^down counter@.* noconnection$/, silentMsMax),
    rookery.nextMessage("watch", /^exit .* noconnection$/, silentMsMax),
  ]);
  await lan.host(0).interfaceUp();
  await beam.until(`Node.connect(${nodeAtom})`, "true");
  await rookery.waitFor("node_up", { node: beam.node });
  assert.equal(
    await beam.eval(`GenServer.call({:counter, ${nodeAtom}}, :count)`),
    "0",
  );
  assertNoCrash(rookery);
});

/** Monitors the Rookery actor `counter` by name and pid from Elixir, and links to it. Returns its pid. */
async function watchRookeryActor({ beam, nodeAtom }: Pair): Promise<string> {
  await beam.inbox("watch");
  await beam.evalIn("watch", `Process.monitor({:counter, ${nodeAtom}})`);
  return await beam.evalIn(
    "watch",
    `(pid = GenServer.call({:counter, ${nodeAtom}}, :pid)
      Agent.start(fn -> pid end, name: :seen)
      Process.monitor(pid)
      Process.link(pid)
      pid)`,
  );
}

/** Monitors a GenServer by name from a Rookery actor, links to it, and waits until both requests have arrived. */
async function watchBeamProcess({ beam, rookery }: Pair): Promise<void> {
  await beam.eval("Counter.start(:counter)");
  await rookery.run(async ({ node, etf, actors }, beamNode) => {
    const pid = await node.erlang.rpc(beamNode, "erlang", "whereis", [
      etf.atom("counter"),
    ]);
    const watch = node.erlang.spawn("watch", actors.inbox("watch"), {
      trapExit: true,
    });
    watch.monitor({ name: "counter", node: beamNode });
    watch.link(pid as InstanceType<typeof etf.Pid>);
  }, beam.node);
  await beam.until(
    `for {_, pids} <- Process.info(Process.whereis(:counter), [:monitored_by, :links]), do: length(pids)`,
    "[1, 1]",
  );
}
