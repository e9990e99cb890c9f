import assert from "node:assert/strict";
import { startNode } from "rookery";
import { simulation } from "rookery/sim";

const cases = [
  { name: "web", listed: "10.0.0.", hidden: false, count: 1 },
  { name: "web@localhost", listed: "10.0.0.", hidden: false, count: 1 },
  { name: "web@10.0.0.1", listed: "10.0.0.", hidden: false, count: 0 },
  { name: "web", listed: "127.0.0.", hidden: false, count: 0 },
  { name: "tool", listed: "10.0.0.", hidden: true, count: 0 },
];

for (const { name, listed, hidden, count } of cases) {
  Deno.test(`${name}, which finds ${listed}x by DNS, ${count ? "warns once" : "doesn't warn"} of its name`, async () => {
    const sim = simulation({ seed: 1 }), messages: string[] = [];
    const distribution = {
      cookie: "a long random text here",
      hidden,
      connect: [{ dns: "web" }],
    };
    const node = await sim.settle(
      startNode(
        { name, topologies: {}, warnings: false, distribution },
        sim.host("10.0.0.1"),
      ),
    );
    node.events.subscribe((event) => {
      if (
        event.type === "distribution_warning" &&
        event.reason === "loopback_name"
      ) messages.push(event.message);
    });
    for (const last of [2, 3]) {
      sim.network.dns.setName("web", [listed + last]);
      await sim.advanceAsync(30_000);
    }
    await sim.settle(node.stop());
    assert.equal(messages.length, count);
    for (const message of messages) assert(message.includes(node.name));
  });
}

const announcers = [
  ["nonode@nohost", "10.0.0.2", /started without a name/],
  ["app@127.0.0.1", "10.0.0.2", /another computer.*loopback/],
  ["app@localhost", "10.0.0.2", /another computer.*loopback/],
  ["app@127.0.0.1", "10.0.0.1", /start it with the cookie/],
  ["app@10.0.0.2", "10.0.0.2", /start it with the cookie/],
] as const;

for (const [name, ip, cause] of announcers) {
  Deno.test(`the advice for heartbeats of ${name} from ${ip} matches ${cause}`, async () => {
    const sim = simulation({ seed: 1 }), advice: string[] = [];
    const distribution = { cookie: "a long random text here" };
    await sim.settle(
      startNode({ distribution }, sim.host("10.0.0.1"), (event) => {
        if (event.type === "connect_node_error") advice.push(event.advice);
      }),
    );
    await sim.advanceAsync(100);
    const topologies = { gossip: { announce: true } };
    await sim.settle(startNode({ name, topologies }, sim.host(ip)));
    await sim.advanceAsync(15_000);
    assert.equal(advice.length, 1);
    assert.match(advice[0]!, cause);
  });
}
