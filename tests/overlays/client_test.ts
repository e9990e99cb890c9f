import assert from "node:assert/strict";
import { connectOverlay, OverlayError, SettingsError } from "../../mod.ts";
import {
  gathered,
  key,
  multicast,
  textField,
  values,
  Worlds,
} from "./worlds.ts";

Deno.test("a client is a local member until it closes", async () => {
  await using world = new Worlds();
  const { node, events } = await world.node("10.0.0.1", multicast());
  const client = await world.client("10.0.0.1", "printer");
  assert.equal(client.state, "connected");
  const [member] = node.overlays.members("office");
  assert.equal(member!.name, "printer");
  assert.equal(member!.ip, "127.0.0.1");
  assert.equal(member!.local, true);
  await world.done(client.close());
  await world.sim.advanceAsync(10);
  assert.deepEqual(node.overlays.members("office"), []);
  const types = events.map(({ type }) => type)
    .filter((type) => type.startsWith("member_"));
  assert.deepEqual(types, ["member_in", "member_out"]);
});

Deno.test("a client can use the overlay's own port and receives everything from there", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const { node: remote } = await world.node("10.0.0.2", multicast());
  // A client ignores datagrams from any other port than the one in its settings.
  const direct = await world.client("10.0.0.1", "direct", { port: 6666 });
  const bridged = await world.client("10.0.0.1", "bridged");
  const events = gathered(direct.subscribe(["chat", "member_in"]));
  const ofBridged = gathered(bridged.subscribe(["chat"]));
  const ofRemote = gathered(remote.overlays.subscribe("office", ["chat"]));
  await world.sim.advanceAsync(5_000);
  assert.equal(direct.state, "connected");
  const members = node.overlays.members("office");
  assert.equal(members.find(({ name }) => name === "direct")?.local, true);
  await world.client("10.0.0.1", "newcomer");
  direct.publish("chat", textField("from direct"));
  bridged.publish("chat", textField("from bridged"));
  remote.overlays.publish("office", "chat", textField("from remote"));
  const { ip: address, port } = members.find(({ name }) => name === "direct")!;
  node.overlays.publish("office", "chat", textField("to direct"), {
    address,
    port,
  });
  await world.sim.advanceAsync(30_000);
  const chat = events.filter(({ type }) => type === "chat");
  assert.deepEqual([...values(chat)].sort(), [
    "from bridged",
    "from remote",
    "to direct",
  ]);
  assert(events.some(({ member }) => member === "newcomer"));
  assert.deepEqual([...values(ofBridged)].sort(), [
    "from direct",
    "from remote",
  ]);
  assert.deepEqual([...values(ofRemote)].sort(), [
    "from bridged",
    "from direct",
    "from remote",
  ]);
  assert.equal(remote.overlays.members("office").length, 1);
});

Deno.test("two clients on one host receive each other's events once, and not their own", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const one = await world.client("10.0.0.1", "one");
  const other = await world.client("10.0.0.1", "other");
  const ofOne = gathered(one.subscribe(["chat"]));
  const ofOther = gathered(other.subscribe(["chat"]));
  const ofNode = gathered(node.overlays.subscribe("office", ["chat"]));
  await world.sim.advanceAsync(100);
  const id = one.publish("chat", textField("hello"));
  await world.sim.advanceAsync(30_000);
  assert.deepEqual(values(ofOne), []);
  assert.deepEqual(values(ofOther), ["hello"]);
  assert.deepEqual(values(ofNode), ["hello"]);
  assert.equal(ofOther[0]!.id, id);
});

Deno.test("a client reaches a client on another host through two nodes", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", multicast());
  await world.node("10.0.0.2", multicast());
  const near = await world.client("10.0.0.1", "near");
  const far = await world.client("10.0.0.2", "far");
  const received = gathered(far.subscribe(["chat"]));
  await world.sim.advanceAsync(10_000);
  near.publish("chat", textField("over there?"));
  await world.sim.advanceAsync(30_000);
  assert.deepEqual(values(received), ["over there?"]);
});

Deno.test("a client of a unicast overlay uses the overlay's own port", async () => {
  await using world = new Worlds();
  const settings = {
    ip: "127.0.0.1",
    port: 6667,
    symmetric_key: key,
  };
  const { node } = await world.node("10.0.0.1", settings);
  const client = await world.client("10.0.0.1", "printer");
  const received = gathered(client.subscribe(["chat"]));
  await world.sim.advanceAsync(100);
  node.overlays.publish("office", "chat", textField("hello"));
  await world.sim.advanceAsync(30_000);
  assert.deepEqual(values(received), ["hello"]);
});

Deno.test("a bridge gets its port on loopback, even if a unicast overlay has that number", async () => {
  await using world = new Worlds();
  const unicast = { ip: "10.0.0.1", port: 6667, symmetric_key: key };
  const { node } = await world.node("10.0.0.1", unicast);
  await world.done(node.overlays.add("hall", multicast()));
  const client = await world.client("10.0.0.1", "printer");
  const received = gathered(client.subscribe(["chat"]));
  await world.sim.advanceAsync(100);
  node.overlays.publish("hall", "chat", textField("hello"));
  await world.sim.advanceAsync(1_000);
  assert.deepEqual(values(received), ["hello"]);
});

Deno.test("a client finds a lost node again, restores its subscriptions and delivers pending events", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const client = await world.client("10.0.0.1", "printer");
  const types: string[] = [];
  client.events.subscribe(({ type }) => types.push(type));
  const received = gathered(client.subscribe(["job"]));
  await world.sim.advanceAsync(1_000);
  await world.done(node.overlays.remove("office"));
  await world.sim.advanceAsync(10_000);
  assert.equal(client.state, "lost");
  client.publish("ready", textField("tray 2"));
  await world.done(node.overlays.add("office", multicast()));
  const ready = gathered(node.overlays.subscribe("office", ["ready"]));
  await world.sim.advanceAsync(5_000);
  assert.equal(client.state, "connected");
  assert.deepEqual(types, ["connected", "lost", "connected"]);
  assert.deepEqual(values(ready), ["tray 2"]);
  node.overlays.publish("office", "job", textField("page 1"));
  await world.sim.advanceAsync(1_000);
  assert.deepEqual(values(received), ["page 1"]);
});

Deno.test("a client subscribes again after an unnoticed restart of its node", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  const client = await world.client("10.0.0.1", "printer");
  const received = gathered(client.subscribe(["job"]));
  await world.sim.advanceAsync(1_000);
  await world.done(node.overlays.remove("office"));
  await world.done(node.overlays.add("office", multicast()));
  await world.sim.advanceAsync(15_000);
  assert.equal(client.state, "connected");
  node.overlays.publish("office", "job", textField("page 1"));
  await world.sim.advanceAsync(1_000);
  assert.deepEqual(values(received), ["page 1"]);
});

Deno.test("a node doesn't answer a client with another secret than before", async () => {
  await using world = new Worlds();
  const { node } = await world.node("10.0.0.1", multicast());
  await world.client("10.0.0.1", "printer");
  const impostor = world.client("10.0.0.1", "printer", { secret: "another" });
  await assert.rejects(impostor, (error) => {
    assert(error instanceof OverlayError);
    assert.equal(error.reason, "unanswered");
    assert.match(error.message, /127\.0\.0\.1:6667 within 10 s: no answer/);
    assert(!Deno.inspect(error).includes("another'"));
    return true;
  });
  assert.equal(node.overlays.members("office").length, 1);
});

Deno.test("a client with the wrong key gets no answer", async () => {
  await using world = new Worlds();
  const { node, events } = await world.node("10.0.0.1", multicast());
  const client = world.client("10.0.0.1", "x", { symmetric_key: "other" });
  await assert.rejects(client, { reason: "unanswered" });
  assert.deepEqual(node.overlays.members("office"), []);
  assert(events.some(({ type }) => type === "digests_refused"));
});

Deno.test("a client needs the overlay's name for authenticated encryption", async () => {
  await using world = new Worlds();
  const cipher = "aes-256-gcm" as const;
  await world.node("10.0.0.1", multicast({ cipher }));
  const client = await world.client("10.0.0.1", "printer", {
    cipher,
    overlay: "office",
  });
  assert.equal(client.state, "connected");
});

Deno.test("an error names a client's local port that is taken", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", multicast());
  const taken = world.client("10.0.0.1", "x", { local_port: 6667 });
  await assert.rejects(taken, {
    reason: "address_in_use",
    message: /port 6667 is already in use. Choose another with local_port$/,
  });
});

Deno.test("a client can start without waiting for an answer", async () => {
  await using world = new Worlds();
  const client = await world.client("10.0.0.1", "x", { answer_within: 0 });
  assert.equal(client.state, "connecting");
  await world.node("10.0.0.1", multicast());
  await world.sim.advanceAsync(2_100);
  assert.equal(client.state, "connected");
});

Deno.test("a client receives changes of members", async () => {
  await using world = new Worlds();
  await world.node("10.0.0.1", multicast());
  const client = await world.client("10.0.0.1", "one");
  const received = gathered(client.subscribe(["member_in", "member_out"]));
  await world.sim.advanceAsync(100);
  const other = await world.client("10.0.0.1", "other");
  await world.done(other.close());
  await world.sim.advanceAsync(100);
  assert.deepEqual(
    received.map(({ type, member }) => [type, member]),
    [["member_in", "other"], ["member_out", "other"]],
  );
});

const wrong: [string, object, RegExp][] = [
  ["no port", { port: undefined }, /^port: given nothing; allowed: a whole/],
  [
    "a far host",
    { host: "10.0.0.1" },
    /^host: given "10.0.0.1"; allowed: "127/,
  ],
  ["an empty key", { symmetric_key: "" }, /^symmetric_key: allowed: a text/],
  ["an unknown setting", { prot: 1 }, /^prot: unknown setting$/],
  ["no overlay", { cipher: "aes-256-gcm" }, /^overlay: .*aes-256-gcm needs$/],
];

for (const [what, more, message] of wrong) {
  Deno.test(`a client with ${what} gets an error with the allowed values`, async () => {
    const settings = { port: 1, member_name: "x", symmetric_key: key };
    const given = { ...settings, secret: "y", ...more };
    await assert.rejects(connectOverlay(given as never), (error) => {
      assert(error instanceof SettingsError);
      assert.match(error.message, message);
      return true;
    });
  });
}
