/**
 * Rookery nodes in a cluster don't disturb OTP's `global`: its names, locks and syncs, and its prevention of overlapping
 * partitions.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { segment, type SegmentHost } from "../support/netns.ts";
import { takingTurns } from "../support/soak.ts";

const ignore = needs("ip", "erl", "elixir");

/** Seconds of silence after which a node is down. */
const ticktime = 4;
const erl = `-kernel net_ticktime ${ticktime}`;
const silentMsMax = ticktime * 1_250 + 10_000;

/** The gate has the crash and the lost connection, and one of these other changes of the cluster. */
const inTurn = takingTurns("interop beam global", 2);

Deno.test(
  inTurn({
    name:
      "`global` works on three BEAM nodes while their connections to a Rookery node fail one by one",
    ignore,
  }),
  async () => {
    await using lan = await segment(4);
    const started = await Promise.all([
      Beam.start(lan.host(1), { name: "a", erl }),
      Beam.start(lan.host(2), { name: "b", erl }),
      Beam.start(lan.host(3), { name: "c", erl }),
      PlainNode.start(lan.host(0), {
        distribution: { net_ticktime: ticktime },
      }),
    ]);
    await using a = started[0];
    await using b = started[1];
    await using c = started[2];
    await using rookery = started[3];
    const beams = [a, b, c];
    const nodeAtom = `:"${rookery.node}"`;
    const all = beams.map(({ node }) => node);
    await a.eval(`Node.connect(:"${b.node}")`);
    await a.eval(`Node.connect(:"${c.node}")`);
    for (const beam of beams) {
      assert.equal(await beam.eval(`Node.connect(${nodeAtom})`), "true");
    }
    await assertGlobalWorks("connected");

    await a.eval(`Node.disconnect(${nodeAtom})`);
    await rookery.waitFor("node_down", { node: a.node });
    await assertGlobalWorks("a_left");

    await changeBlackholes(lan.host(0), lan.host(2), "add");
    await Promise.all([
      b.until(`${nodeAtom} in Node.list()`, "false", silentMsMax),
      rookery.waitFor("node_down", { node: b.node }, silentMsMax),
    ]);
    await assertGlobalWorks("b_cut");
    await changeBlackholes(lan.host(0), lan.host(2), "delete");
    assert.equal(await b.eval(`Node.connect(${nodeAtom})`), "true");
    await assertGlobalWorks("b_back");

    await rookery.kill();
    for (const beam of [b, c]) {
      await beam.until(`${nodeAtom} in Node.list()`, "false");
    }
    await assertGlobalWorks("we_died");
    for (const { process } of beams) {
      assert.doesNotMatch(process.lines.join("\n"), /overlapping partitions/);
    }

    /** Asserts that each BEAM node can sync, lock and register names, and sees all names and nodes. */
    async function assertGlobalWorks(stage: string) {
      for (const beam of beams) {
        assert.equal(await beam.eval(":global.sync()"), ":ok", stage);
        assert.equal(
          await beam.eval(
            `:global.register_name("${stage} #{node()}", spawn(fn -> Process.sleep(:infinity) end))`,
          ),
          ":yes",
        );
        assert.equal(
          await beam.eval(":global.trans({:lock, self()}, fn -> :done end)"),
          ":done",
        );
      }
      const names = all.map((node) => `${stage} ${node}`);
      for (const beam of beams) {
        assert.deepEqual(
          JSON.parse(
            await beam.eval(
              `:global.registered_names() |> Enum.filter(&String.starts_with?(&1, "${stage} ")) |> Enum.sort()`,
            ),
          ),
          names,
        );
        const others = all.filter((node) => node !== beam.node);
        assert.equal(
          await beam.eval(
            `Node.list() |> List.delete(${nodeAtom}) |> Enum.sort() |> Enum.map(&to_string/1)`,
          ),
          `[${others.map((node) => `"${node}"`).join(", ")}]`,
        );
      }
    }
  },
);

/** Adds or deletes routes that drop all packets between two hosts. */
async function changeBlackholes(
  a: SegmentHost,
  b: SegmentHost,
  how: "add" | "delete",
) {
  await a.ip("route", how, "blackhole", b.address);
  await b.ip("route", how, "blackhole", a.address);
}

Deno.test({
  name:
    "an actor has its global name on all nodes, also after a crash and a lost connection",
  ignore,
}, async () => {
  await using lan = await segment(3);
  const started = await Promise.all([
    Beam.start(lan.host(1), { name: "a" }),
    Beam.start(lan.host(2), { name: "b" }),
  ]);
  await using a = started[0];
  await using b = started[1];
  await a.eval(`Node.connect(:"${b.node}")`);
  await using rookery = await PlainNode.start(lan.host(0), {
    distribution: { connect: [a.node, b.node] },
  });
  await rookery.run(({ node, actors }) => {
    const { prices, priceEvents } = actors;
    node.spawn("prices", prices, { erlang: priceEvents, global: "prices" });
  });
  const ask = (request: string) => `try do
      GenServer.call({:global, :prices}, ${request})
    catch
      :exit, _ -> :exit
    end`;
  for (const beam of [a, b]) {
    await beam.until(ask('{:quote, "tea"}'), "{:ok, 250}");
  }

  assert.equal(await b.eval(ask('{:fail, "crash"}')), ":exit");
  for (const beam of [a, b]) {
    await beam.until(ask('{:quote, "tea"}'), "{:ok, 250}");
  }

  // Each node drops the name on its own. The second time, its connection is the newest.
  for (let count = 0; count < 2; count++) {
    rookery.forget();
    await b.eval(`Node.disconnect(:"${rookery.node}")`);
    await rookery.waitFor("node_down", { node: b.node });
    await b.eval(`Node.connect(:"${rookery.node}")`);
    await b.until(ask('{:quote, "tea"}'), "{:ok, 250}");
  }

  // The node that registered the name ends, and the name stays.
  await a.kill();
  await b.until(ask('{:quote, "tea"}'), "{:ok, 250}");
  await b.eval(`Node.disconnect(:"${rookery.node}")`);
  await b.until(ask('{:quote, "tea"}'), "{:ok, 250}");

  await b.eval(":global.register_name(:taken, Process.whereis(:init))");
  await rookery.run(({ node, actors }) => {
    node.spawn("other", actors.doubler, { global: "taken" });
  });
  const { name } = await rookery.waitFor("global_name_taken");
  assert.equal(name, "taken");
});

Deno.test(
  inTurn({
    name:
      "a node that drains passes a global name to the actor that waits for it, and frees the others",
    ignore,
  }),
  async () => {
    await using lan = await segment(3);
    await using beam = await Beam.start(lan.host(0));
    const options = { distribution: { connect: [beam.node] } };
    await using old = await PlainNode.start(lan.host(1), options);
    await using next = await PlainNode.start(lan.host(2), options);
    const holder = (name: string) =>
      `with pid when is_pid(pid) <- :global.whereis_name(:${name}), do: to_string(node(pid))`;
    await old.run(({ node, actors }) => {
      for (const global of ["prices", "lonely"]) {
        node.spawn(global, actors.doubler, { global });
      }
    });
    await beam.until(holder("lonely"), `"${old.node}"`);
    await next.run(({ node, actors }) => {
      node.spawn("prices", actors.doubler, { global: "prices" });
    });
    await next.waitFor("global_name_taken");
    await old.waitFor("name_ambiguous");
    await old.run(({ node }) => void node.stop());
    await beam.until(holder("lonely"), ":undefined");
    assert.equal(await beam.eval(holder("prices")), `"${next.node}"`);
  },
);
