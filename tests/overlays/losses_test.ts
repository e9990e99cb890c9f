/** What a member is told if its events can't arrive. */
import assert from "node:assert/strict";
import { startNode, type World } from "rookery";
import { defaultAddress } from "../../src/protocol/overlay/by_name.ts";
import type { Form } from "./listeners_trial/forms.ts";
import { ipOf, Lan, listen, range } from "./listeners_trial/lan.ts";
import { key } from "./worlds.ts";

const { port } = defaultAddress("bus");

function lanOf(form: Form = "name"): Lan {
  return Object.assign(new Lan(1), { form });
}

/** A client on host 1 publishes, and the node of host 2 listens. */
async function clientAndValve() {
  const lan = lanOf(), node = await lan.node(1), client = await lan.client(1);
  const valve = await lan.node(2), got = listen(valve, "close");
  await lan.wait(1_000);
  const publish = (text = "") =>
    client.bus.publish({ type: "close", n: 1, text });
  const flush = () => lan.sim.settle(client.bus.flush());
  return { lan, node, client, valve, got, publish, flush };
}

Deno.test("a client's flush names a member until it has caught up, also across its restart", async () => {
  const { lan, valve, publish, flush } = await clientAndValve();
  valve.run.exit();
  publish("x".repeat(50_000));
  assert.deepEqual(await flush(), ["node2"]);
  const next = await lan.node(2), got = listen(next, "close");
  next.run.downlink = { bitsPerMs: 200, queueMsMax: 200 };
  await lan.wait(500);
  assert.deepEqual([await flush(), got], [["node2"], []]);
  await lan.wait(10_000);
  assert.deepEqual([await flush(), got], [[], [1]]);
});

Deno.test("a client's flush doesn't need its node once all events have arrived", async () => {
  const { lan, node, publish, flush } = await clientAndValve();
  publish();
  await lan.wait(500);
  node.run.exit();
  assert.deepEqual(await flush(), []);
});

for (const silent of [[], ["node2"]]) {
  Deno.test(`a flush gives [${silent}] although its client closes meanwhile`, async () => {
    const { lan, client, publish } = await clientAndValve();
    lan.unplug(2);
    publish();
    await lan.wait(3_000);
    if (silent.length === 0) lan.unplug();
    await lan.wait(3_000);
    publish();
    const flushed = client.bus.flush();
    await client.run.stop();
    assert.deepEqual(await flushed, silent);
  });
}

for (const end of ["a timeout", "close", "the next node"]) {
  Deno.test(`if its node dies with events for a silent member, ${end} ends a client's flush`, async () => {
    const { lan, node, client, publish, flush } = await clientAndValve();
    lan.unplug(2);
    publish();
    await flush();
    node.run.exit();
    const flushed = client.bus.flush();
    await lan.wait(100);
    if (end === "close") await client.run.stop();
    if (end === "the next node") await lan.node(1);
    assert.deepEqual(await lan.sim.settle(flushed), ["node1"]);
  });
}

Deno.test("an exit in a node's first moment warns, although its own listener wants the event", async () => {
  const node = await lanOf().node(1);
  listen(node, "price");
  node.bus.publish({ type: "price", n: 1 });
  node.run.exit();
  assert.match(node.run.warnings.join(), /overlay .*, stopped: /);
});

Deno.test("an exit reports one unsent event, also if a later exit listener publishes it", async () => {
  const { node: { run, bus } } = await clientAndValve(), dropped: string[] = [];
  run.node!.events.subscribe((it) =>
    it.type === "digest_dropped" && dropped.push(it.reason)
  );
  run.world.atExit!(() =>
    range(100).forEach((n) => bus.publish({ type: "close", n }))
  );
  run.exit();
  assert.deepEqual([dropped, run.warnings.length], [["stopped"], 1]);
});

Deno.test("an exit doesn't warn of the backlog of an absent member", async () => {
  const { lan, node: { run, bus } } = await clientAndValve();
  lan.unplug(2);
  bus.publish({ type: "close", n: 1, text: "x".repeat(100_000) });
  await lan.wait(3_000);
  run.exit();
  assert.deepEqual(run.warnings, []);
});

Deno.test("a subscriber whose socket opens late gets a gap", async () => {
  const lan = lanOf("group"), host = lan.sim.network.host(ipOf(2));
  host.setInterface("deleted");
  const { bus } = await lan.node(1), got = listen(await lan.node(2), "door");
  await lan.wait(2_000);
  bus.publish({ type: "door", n: 1 });
  host.setInterface("up");
  await lan.wait(10_000);
  assert.deepEqual(got, ["gap"]);
});

/** The warnings of the README's program in its first 30 s, if it receives only the datagrams that `allows` passes. */
async function behindFirewall(allows: (port: number, from: string) => boolean) {
  const lan = lanOf(), host = lan.sim.host(ipOf(1)), warnings: string[] = [];
  const open: World["udp"]["open"] = (options, handlers) =>
    host.udp.open(options, {
      ...handlers,
      datagram(bytes, from) {
        if (allows(options.port, from.address)) handlers.datagram(bytes, from);
      },
    });
  const warn = (line: string) => void warnings.push(line);
  await lan.node(2);
  await lan.sim.settle(
    startNode(
      { overlays: { bus: { symmetric_key: key } } },
      { ...host, udp: { open }, warn },
    ),
  );
  await lan.wait(30_000);
  return warnings;
}

Deno.test("only a node that hears nobody names the port to open", async () => {
  const [warning, ...others] = await behindFirewall(() => false);
  assert.match(warning!, new RegExp(`overlay bus.*Allow UDP port ${port}`));
  assert.deepEqual(others, []);
  for (const host of [1, 2]) {
    assert.deepEqual(
      await behindFirewall((to, from) => to === port && from === ipOf(host)),
      [],
    );
  }
});

for (
  const [form, taken, more] of [
    ["name", port, {}],
    ["seeds", port + 1, {
      seeds: [],
    }],
  ] as const
) {
  Deno.test(`if the port of the short form with ${form} is taken, the advised settings work`, async () => {
    const lan = lanOf(form);
    const other = {
      port: taken,
      ip: "0.0.0.0",
      symmetric_key: key,
      racks: { default: [ipOf(1)] },
    };
    await lan.sim.settle(
      startNode(
        { warnings: false, topologies: {}, overlays: { other } },
        lan.sim.host(ipOf(1)),
      ),
    );
    const advice: string = await lan.node(1, { settings: more }).then(
      () => "",
      (error) => error.message,
    );
    assert.match(advice, /already in use. Rename the overlay/);
    const [forNodes, forClients] = advice.match(/\{\S+\}/g)!.map((text) =>
      JSON.parse(text)
    );
    await lan.node(1, { settings: { ...more, ...forNodes } });
    const got = listen(await lan.client(1, { settings: forClients }), "door");
    const { bus, run } = await lan.node(2, { settings: forNodes });
    await lan.wait(3_000);
    bus.publish({ type: "door", n: 1 });
    await lan.wait(500);
    assert.deepEqual(
      [got, run.node!.overlays.settings("bus").cipher],
      [[1], "aes-256-gcm"],
    );
  });
}
