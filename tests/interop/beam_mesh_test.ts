/**
 * One known node leads to the whole cluster, as between Erlang nodes.
 *
 * @module
 */
import { Beam } from "../support/beam/beam.ts";
import { PlainNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { assertNoCrash } from "./beam_pair.ts";

Deno.test({
  name:
    "a Rookery node that knows one Elixir node joins all of its cluster, and finds later nodes",
  ignore: needs("ip", "erl", "elixir"),
}, async () => {
  await using lan = await segment(4);
  const [m1, m2] = await Promise.all([
    Beam.start(lan.host(1), { name: "m1" }),
    Beam.start(lan.host(2), { name: "m2" }),
  ]);
  await using first = m1;
  await using second = m2;
  await first.eval(`Node.connect(:"${second.node}")`);
  await second.eval(":pg.start(:pg)");
  await using rookery = await PlainNode.start(lan.host(0), {
    distribution: { connect: [first.node] },
  });
  await rookery.run(({ node, actors }) => {
    const { prices, priceEvents } = actors;
    node.spawn("prices", prices, { erlang: priceEvents, groups: ["prices"] });
  });
  await rookery.waitFor("node_up", { node: second.node });
  const quoted =
    `case :pg.get_members(:prices) do [pid] -> GenServer.call(pid, {:quote, "tea"}); [] -> nil end`;
  await second.until(quoted, "{:ok, 250}");

  // This one joins later, and knows only m1. Global connects it to m2, and Rookery connects to it.
  await using third = await Beam.start(lan.host(3), { name: "m3" });
  await third.eval(`:pg.start(:pg); Node.connect(:"${first.node}")`);
  await rookery.waitFor("node_up", { node: third.node });
  await third.until(quoted, "{:ok, 250}");
  assertNoCrash(rookery);
});
