import assert from "node:assert/strict";
import { createMachine, sendTo } from "xstate";
import { flagsOf } from "../../../src/cli/options/up.ts";
import { ran, root } from "../../cli/client_world.ts";
import { Cluster, superuser } from "./cluster.ts";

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

Deno.test("recent --details reaches running actors on all nodes, and lasts until --off", async () => {
  await using cluster = new Cluster();
  const recent = (...args: string[]) => output(cluster, 0, "recent", ...args);
  await cluster.start(flagsOf({ recentDetails: true }));
  const b = await cluster.start();
  const detailed = async () =>
    (await cluster.search("")).nodes.map((it) => "hasDetails" in it);
  const door = b.spawn(
    "door",
    createMachine(
      {
        id: "door",
        invoke: { src: "bell" },
        on: { push: { actions: sendTo("0.door", { type: "ring" }) } },
      },
      { actors: { bell: createMachine({}) } },
    ),
  );
  assert.deepEqual(await detailed(), [true, false]);
  assert.match(await recent("--details"), /\nb@10.0.0.2: on, with details$/);
  await recent("--on");
  door.send({ type: "push", by: "\x07" });
  assert.match(
    await recent("door/bell"),
    /sent to door\/bell\n {4}while handling: push \{"by":"\\u0007"\}\n.* door\/bell +ring +ignored/,
  );
  await recent("--off");
  await recent("--on");
  assert.deepEqual(await detailed(), [false, false]);
  for (
    const body of [{ on: true, details: "yes" }, { on: false, details: true }]
  ) {
    assert.equal(
      (await cluster.request(superuser, "recent", body)).status,
      400,
    );
  }
});

Deno.test("without a match, recent says why, or shows another letter case", async () => {
  await using cluster = new Cluster();
  const recent = (...args: string[]) => output(cluster, 0, "recent", ...args);
  const a = await cluster.start(), b = await cluster.start();
  b.spawn("gate", createMachine({})).send({ type: "left", plate: "TX417" });
  const hints = [
    ["TX4", /^.*whole words.*\n.*recent_details/],
    ["tx417", /^In another letter case:\n.*TX417/],
  ] as const;
  for (const [text, hint] of hints) {
    const { out, err } = await ran(["recent", text, ...root], cluster.send);
    assert.match(out.join("\n"), /^No matches(\n\S+: since \S+){2}$/);
    assert.match(err, hint);
  }
  assert.deepEqual(JSON.parse(await recent("tx417", "--json")).events, []);
  a.spawn("till", createMachine({})).send({ type: "paid", plate: "tx417" });
  assert.doesNotMatch(await recent("tx417", "--json"), /TX417/);
});

Deno.test("recent refuses the inspector's token, and says what to use", async () => {
  await using cluster = new Cluster();
  const token = "i".repeat(32);
  await cluster.start({ http: { port: 8080, inspector_token: token } });
  const examples = [
    [["--token", token], /the inspector's token.*http\.read_token/],
    [["--token", "other"], /Wrong user name, password or token$/],
    [[], /http\.read_token.*both it and this command/],
  ] as const;
  for (const [login, advice] of examples) {
    const { code, err } = await ran(["recent", ...login], cluster.send);
    assert.equal(code, 1);
    assert.match(err, advice);
  }
});
