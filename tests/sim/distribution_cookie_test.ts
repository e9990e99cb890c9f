/**
 * Nodes that are refused: because of the cookie, the name, or because they are this node itself.
 *
 * @module
 */
import assert from "node:assert/strict";
import { DistributionError, startNode } from "../../mod.ts";
import { cluster } from "../support/sim_cluster.ts";
import {
  configuredOnly,
  connecting,
  eventsOf,
  nodeChanges,
  nodesOf,
} from "../support/sim_distribution.ts";
import { settled } from "../support/settled.ts";
import { scenario } from "../support/sim_scenario.ts";

scenario(
  "a wrong cookie is reported once in spite of retries, and refused by the other node",
  async (seed) => {
    await using formed = await cluster(1, { seed }, connecting());
    const { sim, members: [a] } = formed;
    const events: {
      readonly type: string;
      readonly detail?: string;
    }[] = [];
    const starting = startNode(
      { ...connecting({ cookie: "other" }), name: "b@10.0.0.99" },
      sim.host("10.0.0.99"),
      (event) => events.push(event),
    );
    sim.advance(0);
    await using other = await starting;
    sim.advance(60_000);
    assert.deepEqual(other.nodes(), []);
    assert.deepEqual(nodesOf(a), []);
    const errors = events.filter(({ type }) => type === "connect_node_error");
    assert.deepEqual(errors.map(({ detail }) => detail), ["wrong_cookie"]);
    const refused = eventsOf(a, "connections_refused");
    assert.ok(refused.some(({ reason }) => reason === "wrong_cookie"));
    assert.ok(!events.some(({ type }) => type === "actor_crashed"));
  },
);

scenario(
  "only allowed nodes are connected, whichever side starts",
  async (seed) => {
    const settings = connecting({ allow: { nodes: ["n1@*", "n2@*"] } });
    await using formed = await cluster(3, { seed }, settings);
    const { sim, members: [a, b, c] } = formed;
    sim.advance(30_000);
    assert.deepEqual(nodesOf(a), [b.name]);
    assert.deepEqual(nodesOf(b), [a.name]);
    // Nodes that may connect to it don't, and it can't connect to them.
    assert.deepEqual(nodesOf(c), []);
  },
);

scenario(
  "another name of this node is recognised",
  async (seed) => {
    await using formed = await cluster(1, { seed }, configuredOnly());
    const { sim, members: [a] } = formed;
    const alias = "n1@127.0.0.1";
    const first = a.node.connect(alias);
    sim.advance(1_000);
    await assert.rejects(first, { reason: "own_name" });
    await assert.rejects(a.node.connect(alias), { reason: "own_name" });
    const [error, again] = eventsOf(a, "connect_node_error");
    assert.equal(error?.detail, "own_name");
    assert.equal(again?.durationMs, 0, "there is no second attempt");
    assert.deepEqual(nodeChanges(a.events), []);
    sim.advance(10_000);
    assert.deepEqual(eventsOf(a, "connections_refused"), []);
  },
);

scenario(
  "connect() reports why it failed and what to do",
  async (seed) => {
    await using formed = await cluster(2, { seed }, configuredOnly());
    const { sim, members: [a] } = formed;
    const other = startNode(
      { ...configuredOnly({ cookie: "another" }), name: "other@10.0.0.3" },
      sim.host("10.0.0.3"),
    );
    sim.advance(1_000);
    await using _ = await other;
    const failures = [
      [
        "nobody@10.0.0.2",
        "not_registered",
        "no node with that name is running",
      ],
      ["x@10.0.0.4", "epmd_refused", "EPMD isn't running"],
      ["x@10.9.9.9", "epmd_timed_out", "EPMD on that host doesn't respond"],
      ["x@nowhere", "epmd_not_found", "the host in the name can't be resolved"],
      ["other@10.0.0.3", "wrong_cookie", "the cookies differ. Start both"],
    ] as const;
    sim.host("10.0.0.4");
    const attempts = failures.map(([node, reason, why]) =>
      assert.rejects(a.node.connect(node), (error) => {
        assert.ok(error instanceof DistributionError);
        assert.equal(error.reason, reason);
        const message = `Cannot connect to ${node}: ${why}`;
        assert.ok(error.message.startsWith(message), error.message);
        return true;
      })
    );
    sim.advance(30_000);
    await Promise.all(attempts);
    const details = eventsOf(a, "connect_node_error")
      .map(({ node, detail }) => [node, detail]);
    assert.deepEqual(
      details.sort(),
      failures.map(([node, reason]) => [node, reason]).sort(),
    );
  },
);

scenario(
  "a request for an unknown actor names the nodes that can't be reached",
  async (seed) => {
    await using formed = await cluster(1, { seed }, configuredOnly());
    const { sim, members: [a] } = formed;
    const starting = startNode(
      { ...configuredOnly({ cookie: "another" }), name: "other@10.0.0.3" },
      sim.host("10.0.0.3"),
    );
    await using _ = await settled(sim, starting);
    await settled(sim, a.node.connect("other@10.0.0.3").catch(() => {}));
    const asking = a.node.actor("cart").ask({ type: "total" });
    await assert.rejects(settled(sim, asking), {
      message:
        "cart is not running (waited 5000 ms). Cannot reach other@10.0.0.3: the cookies differ",
    });
  },
);

scenario(
  "a request for an unknown actor says so if discovery has found nobody",
  async (seed) => {
    const more = [
      ". No other node is connected. If one should be, run `rookery doctor`",
      "",
    ];
    for (const count of [1, 2]) {
      await using formed = await cluster(count, { seed }, connecting());
      const { sim, members: [a] } = formed;
      const asking = a!.node.actor("cart").ask({ type: "total" });
      await assert.rejects(settled(sim, asking), {
        message: `cart is not running (waited 5000 ms)${more[count - 1]}`,
      });
    }
  },
);
