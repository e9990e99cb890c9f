// Values from other systems that Rookery would read differently. Each is refused or gets a warning, unlike correct ones.
import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { type NodeEvent, problemsOf, startNode } from "../../mod.ts";
import { MemoryStore, now } from "../../src/durable/mod.ts";
import { simulation } from "../../src/sim/mod.ts";

async function setUp(store = new MemoryStore()) {
  const sim = simulation({ seed: 1, startMs: Date.parse("2027-07-01T02:00Z") });
  const settings = {
    topologies: {},
    warnings: false,
    durable: { store },
  };
  const node = await sim.settle(startNode(settings, sim.host("10.0.0.1")));
  const warnings: string[] = [], runs: string[] = [];
  node.events.subscribe((event) =>
    void ("message" in event && warnings.push(String(event.message)))
  );
  const actions = () => runs.push(new Date(now()).toISOString().slice(11, 16));
  node.host("report", createMachine({ on: { mail: { actions } } }));
  const schedule = (cron: string, zone = "UTC", key = "all") =>
    sim.settle(
      node.actor("report", key).schedule(
        "daily",
        { cron, zone },
        { type: "mail" },
      ),
    );
  return {
    sim,
    node,
    warnings,
    runs,
    schedule,
    [Symbol.asyncDispose]: () => sim.settle(node.stop()),
  };
}

Deno.test("a pattern of AWS and a misleading zone are refused", async () => {
  await using world = await setUp();
  for (
    const [cron, zone, text] of [
      ["0 12 * * ? *", "UTC", /"0 12 \* \* \? \*" has the form of AWS/],
      [" */5  10 ? * 2 *", "UTC", /has the form of AWS/],
      ["0 9 * * *", "BST", /zone "BST".*Use a name such as/],
      ["0 9 * * *", "est", /zone "est".*Use a name such as/],
    ] as const
  ) await assert.rejects(world.schedule(cron, zone), text);
  assert.equal(await world.sim.settle(world.node.count("report")), 0);
});

Deno.test("such schedules go on running if they are stored already", async () => {
  // It stores them as 0.13.0 did.
  class Earlier extends MemoryStore {
    override append: MemoryStore["append"] = (batch) =>
      super.append(batch.map((append) => ({
        ...append,
        state: append.state.replace("0 12 * * * *", "0 12 * * ? *")
          .replace("Etc/GMT+5", "EST"),
      })));
  }
  const store = new Earlier();
  {
    await using earlier = await setUp(store);
    await earlier.schedule("0 12 * * * *", "UTC", "a");
    await earlier.schedule("0 22 * * *", "Etc/GMT+5", "b");
  }
  await using world = await setUp(store);
  await world.sim.advanceAsync(75 * 60_000);
  assert.deepEqual(world.runs, ["02:12", "03:00", "03:12"]);
  for (const [key, kept] of [["a", /\? \* UTC/], ["b", /EST/]] as const) {
    const all = world.node.actor("report", key).schedules();
    const { cron, zone } = (await world.sim.settle(all))[0]!;
    assert.match(`${cron} ${zone}`, kept);
  }
});

Deno.test("correct schedules, and a URL in a context, cause no warning", async () => {
  await using world = await setUp();
  const { sim, node, schedule, warnings } = world;
  for (
    const cron of [
      "0 12 * * ?",
      "0 12 ? * MON",
      "0 12 * * * *",
      "0 0 12 * * ?",
      "0 0 12 ? * MON",
      "@daily",
    ]
  ) await schedule(cron);
  for (const zone of ["Europe/London", "GMT", "CET", "EST5EDT", "Etc/GMT+2"]) {
    await schedule("0 9 * * *", zone);
  }
  const context = { endpoint: new URL("https://shop.example/stock") };
  await sim.settle(node.spawn("poller", createMachine({ context })).snapshot());
  await sim.advanceAsync(1_000);
  assert.deepEqual(warnings, []);
});

for (const host of ["0.0.0.0", "::", "[::]", "undefined", "10.0.0.0"]) {
  const isBlamed = host !== "10.0.0.0";
  Deno.test(`a failed connection to web@${host} ${isBlamed ? "blames" : "doesn't blame"} the name`, async () => {
    const sim = simulation({ seed: 1 }), events: NodeEvent[] = [];
    const settings = {
      topologies: {},
      warnings: false,
      distribution: { cookie: "test", connect: [`web@${host}`] },
    };
    const node = await sim.settle(
      startNode(settings, sim.host("10.0.0.1"), (event) => events.push(event)),
    );
    await sim.advanceAsync(20_000);
    const failure = events.find((event) => event.type === "connect_node_error");
    assert.equal(
      failure!.advice!.includes(
        `can't reach web@${host}, so put its address into its name`,
      ),
      isBlamed,
    );
    await sim.settle(node.stop());
  });
}

Deno.test("nodes that are named after 0.0.0.0 learn of that only if they can't connect", async () => {
  for (const isApart of [true, false]) {
    const sim = simulation({ seed: 1 }), nodes = [];
    const first = sim.host("10.0.0.1");
    for (
      const [role, host] of [
        ["web", first],
        ["worker", isApart ? sim.host("10.0.0.2") : first],
      ] as const
    ) {
      // The simulated network doesn't route 0.0.0.0 to the own host, so one of the two must have an address.
      const name = isApart || role === "web"
        ? `${role}@0.0.0.0`
        : `${role}@10.0.0.1`;
      const settings = {
        name,
        warnings: false,
        distribution: { cookie: "test" },
      };
      nodes.push(await sim.settle(startNode(settings, host)));
    }
    await sim.advanceAsync(60_000);
    assert.equal(nodes[0]!.nodes().length, isApart ? 0 : 1);
    const problems = await sim.settle(
      Promise.all(nodes.map((node) => problemsOf(node))),
    );
    assert.equal(
      problems.flat().some(({ text }) => text.includes("into its name")),
      isApart,
    );
    for (const node of nodes) await sim.settle(node.stop());
  }
});
