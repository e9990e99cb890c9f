import assert from "node:assert/strict";
import { createMachine } from "xstate";
import { flagsOf } from "../../../src/cli/options/up.ts";
import { ran, root } from "../../cli/client_world.ts";
import { Cluster } from "./cluster.ts";

async function output(
  cluster: Cluster,
  code: number,
  ...args: string[]
): Promise<string> {
  const result = await ran([...args, ...root], cluster.send);
  assert.equal(result.code, code, result.err);
  return result.out.join("\n") + result.err;
}

Deno.test("recent switches all nodes, and prints control characters as text", async () => {
  await using cluster = new Cluster();
  const recent = (...args: string[]) => output(cluster, 0, "recent", ...args);
  await cluster.start(flagsOf({ recentEvents: true }));
  const b = await cluster.start({});
  assert.match(
    await recent(),
    /^No matches\na@.*: since .*\nb@.*: unknown. It keeps no events/,
  );
  assert.equal(await recent("--on"), "a@10.0.0.1: on\nb@10.0.0.2: on");
  b.spawn(
    "parcel",
    createMachine({
      initial: "onBelt",
      states: { onBelt: { after: { 15_000: "lost" } }, lost: {} },
    }),
  )
    .send({ type: "scan\x07", id: "<b>\x1b[2J\n" });
  await cluster.sim.advanceAsync(16_000);
  const lines = (await recent("parcel")).split("\n", 2);
  assert.deepEqual(lines.map((line) => line.replace(/^[\d:.]{12} +/, "")), [
    'b@10.0.0.2  parcel  scan\\u0007  ignored in onBelt  {"id":"<b>\\u001b[2J\\u000a"}',
    "b@10.0.0.2  parcel  after 15 s  onBelt → lost",
  ]);
  assert.match(
    await output(cluster, 2, "recent", "parcel", "--off"),
    /don't search/,
  );
  assert.equal(
    JSON.parse(await recent("--troubles", "--json")).events.length,
    1,
  );
  assert.equal(
    JSON.parse(await recent("--off", "--json")).nodes[1].isOn,
    false,
  );
});

Deno.test("problems --all lists each node, and fails for a critical problem of another", async () => {
  await using cluster = new Cluster();
  await cluster.start({});
  const b = await cluster.start({});
  await cluster.start({ inspector: false });
  b.spawn(
    "scale",
    createMachine({
      after: { 100: { actions: () => assert.fail("unplugged") } },
    }),
  );
  await cluster.sim.advanceAsync(340_000);
  assert.match(await output(cluster, 0, "problems"), /one node. Add --all/);
  assert.match(
    await output(cluster, 4, "problems", "--all"),
    /^a@.*: no known problems\nb@.*:\n {2}critical: .*scale[^]*\nc@.*: unknown/,
  );
  const [, { node, problems }] = JSON.parse(
    await output(cluster, 4, "problems", "--all", "--json"),
  );
  assert.deepEqual([node, problems[0].severity], [b.name, "critical"]);
});

Deno.test("commands for all nodes say that they need the inspector", async () => {
  await using cluster = new Cluster();
  await cluster.start({ inspector: false });
  for (const args of [["recent"], ["recent", "--on"], ["problems", "--all"]]) {
    assert.match(
      await output(cluster, 1, ...args),
      /inspector is switched off/,
    );
  }
});
