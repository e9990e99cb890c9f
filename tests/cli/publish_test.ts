import assert from "node:assert/strict";
import { defineOverlay } from "../../mod.ts";
import { office, RestWorld } from "../http/rest_world.ts";
import { asked, root } from "./client_world.ts";

const hello = JSON.stringify([{ text: "hello", string: 1 }]);

Deno.test("subscribers in the overlay receive the published event", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const subscription = world.node.overlays.subscribe("office", ["chat"]);
  const args = ["publish", "office", "chat", hello, "--json", ...root];
  const { code, out, err } = await asked(world, ...args);
  assert.equal(code, 0, err);
  const { id } = JSON.parse(out.join(""));
  for await (const event of subscription) {
    assert.deepEqual([event.id, event.type], [id, "chat"]);
    assert.deepEqual(event.fields, [{ id: 1, type: "string", value: "hello" }]);
    break;
  }
  const text = await asked(world, ...args.filter((arg) => arg !== "--json"));
  assert.match(text.out.join(""), /^published chat as \S+$/);
  const bare = await asked(world, "publish", "office", "ping", ...root);
  assert.equal(bare.code, 0, bare.err);
});

Deno.test("the keys of a field can have either order", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const subscription = world.node.overlays.subscribe("office", ["chat"]);
  const fields = JSON.stringify([
    { string: 1, text: "hello" },
    { bool: 2, string: true },
    { i32: 7, i16: 3 },
  ]);
  const { err } = await asked(
    world,
    "publish",
    "office",
    "chat",
    fields,
    ...root,
  );
  assert.equal(err, "");
  for await (const event of subscription) {
    assert.deepEqual(event.fields, [
      { id: 1, type: "string", value: "hello" },
      { id: 2, type: "bool", value: true },
      { id: 3, type: "i16", value: 7 },
    ]);
    break;
  }
});

const mistakes: [string, string, number, RegExp][] = [
  ["invalid JSON", "[{", 2, /^error: Cannot parse the fields: /],
  ["a number instead of a list", "1", 1, /^error: allowed: a list of at most/],
  ["a wrong value after its type", '[{"i32": 1, "n": "a"}]', 1, /i32 must be/],
  ["an unknown type", '[{"a": 1, "real": 1}]', 1, /^error: field 0: /],
];

for (const [what, fields, status, message] of mistakes) {
  Deno.test(`${what} as fields ends the command with ${status}`, async () => {
    await using world = await RestWorld.start();
    await world.overlay();
    const args = ["publish", "office", "chat", fields, ...root];
    const { code, err } = await asked(world, ...args);
    assert.equal(code, status);
    assert.match(err, message);
  });
}

Deno.test("publish ends once a JSON event has arrived, and says who lacks it", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  await using other = await RestWorld.start({}, world.sim, "10.0.0.2");
  await other.done(
    other.node.overlays.add("office", { ...office, member_name: "other" }),
  );
  const heard: object[] = [];
  defineOverlay("office").via(other.node).on("chat", (it) => heard.push(it));
  await world.sim.advanceAsync(3_000);
  const publish = async (...args: string[]) => {
    const { code, err } = await asked(
      world,
      "publish",
      "office",
      ...args,
      ...root,
    );
    return `${code} ${err}`;
  };
  const event = { type: "chat", constructor: "Ferrari", recipient_ip: [null] };
  assert.equal(await publish(JSON.stringify(event)), "0 ");
  assert.deepEqual(heard, [event]);
  assert.match(await publish('{"text": 1}'), /^2 .*with a "type"/);
  assert.match(await publish('{"type": "member_in"}'), /^1 .*reserves/);

  world.sim.network.partition([["10.0.0.1"], ["10.0.0.2"]]);
  assert.match(await publish('{"type": "chat"}'), /^1 warning: other hasn't/);
  assert.match(await publish("chat", hello), /^0 warning: other hasn't/);
  assert.equal(
    await publish('{"type": "chta"}'),
    "0 warning: nobody subscribes to chta",
  );
});
