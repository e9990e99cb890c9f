import assert from "node:assert/strict";
import type { HttpClient } from "../../src/ports/http/client.ts";
import { patienceMs } from "../../src/cli/client/resumed_events.ts";
import { reading } from "../http/reading.ts";
import { as, RestWorld } from "../http/rest_world.ts";
import { ran, root, sendTo, signalled } from "./client_world.ts";

Deno.test("events of the given types are printed one per line", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const types = ["overlay_reconfigured", "overlay_stopped"];
  const args = ["office", ...types, "--count", "2"];
  const { code, out, err } = await subscribed(world, args);
  assert.equal(code, 0, err);
  assert.equal(out.length, 2);
  assert.match(out[0]!, /^\d\d:\d\d:\d\d\.\d{3} {2}overlay_reconfigured$/);
  assert.match(out[1]!, /^\d\d:\d\d:\d\d\.\d{3} {2}overlay_stopped$/);
});

Deno.test("--json prints one object per line", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const args = ["office", "--json", "--count", "1"];
  const { code, out } = await subscribed(world, args);
  assert.equal(code, 0);
  const { type, overlay } = JSON.parse(out[0]!);
  assert.deepEqual([type, overlay], ["overlay_reconfigured", "office"]);
});

Deno.test("published events are printed with their fields", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const publish = () => {
    world.node.overlays.publish("office", "chat", [
      { id: 1, type: "string", value: "hello\u001b" },
      { id: 2, type: "list<i64>", value: [2n ** 62n, 1] },
    ]);
  };
  const args = ["office", "chat", "weather", "--count", "1"];
  const { code, out, err } = await subscribed(world, args, { publish });
  assert.equal(code, 0, err);
  const fields =
    /^\d\d:\d\d:\d\d\.\d{3} {2}chat {2}id=\S+ 1:string="(.*)" 2:list<i64>=(.*)$/
      .exec(out[0]!);
  assert.equal(fields?.[1], String.raw`hello\u001b`);
  assert.equal(fields?.[2], '["4611686018427387904",1]');
});

Deno.test("--bare prints and counts only JSON events", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const publish = () => {
    for (const value of ["hello", '{"n":1}']) {
      world.node.overlays.publish("office", "chat", [{
        id: 1,
        type: "string",
        value,
      }]);
    }
  };
  const args = ["office", "chat", "--bare", "--count", "1"];
  const { out, err } = await subscribed(world, args, { publish });
  assert.deepEqual(out, ['{"type":"chat","n":1}']);
  assert.match(err, /^warning: not a JSON event: .*1:string="hello"$/);
  assert.equal((await subscribed(world, ["office", "--bare"])).code, 2);
});

Deno.test("wildcards match, and other patterns get a warning", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const publish = () => {
    for (const type of ["b.x", "a.x"]) {
      world.node.overlays.publish("office", type, []);
    }
  };
  const args = ["office", "a.*", "b.>", "--bare", "--count", "1"];
  const { out, err } = await subscribed(world, args, { publish });
  assert.deepEqual(out, ['{"type":"a.x"}']);
  assert.match(err, /^warning: "b\.>" .* "b\.\*"$/);
});

Deno.test("--bare warns of missing events", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const publish = async () => {
    for (let n = 0; n < 4_110; n++) {
      world.node.overlays.publish("office", "chat", []);
      // The rest finds the stream busy, and overflows its queue.
      if (n === 1) await Promise.resolve();
    }
  };
  const args = ["office", "chat", "--bare", "--count", "3"];
  const { err } = await subscribed(world, args, { publish });
  assert.match(err, /^warning: events are missing: /);
});

Deno.test("an event of the largest size is printed", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const text = '"'.repeat(524_000);
  const value = JSON.stringify({ text });
  const publish = () => {
    world.node.overlays.publish("office", "chat", [
      { id: 1, type: "string", value },
    ]);
  };
  const args = ["office", "chat", "--bare", "--count", "1"];
  const { code, out, err } = await subscribed(world, args, { publish });
  assert.equal(code, 0, err);
  assert.equal(JSON.parse(out[0]!).text, text);
});

Deno.test("a connection that is lost before its first event resumes where it began", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const publish = (type: string) =>
    world.node.overlays.publish("office", type, []);
  const types = ["before", "during", "after"];
  const path = `/v1/overlays/office/envelopes?types=${types}`;
  await (await reading(world, path, { as: as.root })).leave();
  publish("before");
  await world.sim.advanceAsync(1);
  let requests = 0;
  const send: HttpClient = async (request) => {
    const response = await sendTo(world)(request);
    const isCut = ++requests === 1;
    publish(isCut ? "during" : "after");
    if (!isCut) return response;
    await response.body!.cancel();
    return new Response("", { headers: response.headers });
  };
  const args = [
    "subscribe",
    "office",
    ...types,
    "--bare",
    "--count=1",
    ...root,
  ];
  const { out } = await world.done(ran(args, send, world.sim.clock));
  assert.deepEqual(out, ['{"type":"during"}']);
});

Deno.test("built-in types and other types can't be combined", async () => {
  await using world = await RestWorld.start();
  const args = ["subscribe", "office", "member_in", "chat", ...root];
  const { code, err } = await ran(args, sendTo(world));
  assert.equal(code, 2);
  assert.match(err, /^error: Cannot subscribe to member_in together with /);
});

Deno.test("if the node stays away for a minute, the command ends with 3", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const { code, err } = await subscribed(world, ["office"], { stops: true });
  assert.equal(code, 3);
  const [lost, error, ...more] = err.split("\n");
  assert.equal(
    lost,
    "Connection lost: the node ended the stream. Reconnecting.",
  );
  assert.match(error!, /^error: Lost the connection to the node: /);
  assert.deepEqual(more, []);
});

Deno.test("Ctrl+C ends the command with 0", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  await signalled(async (signal) => {
    const args = ["subscribe", "office", ...root];
    const opened = Promise.withResolvers<void>();
    const send = sendTo(world);
    const running = ran(args, async (request) => {
      const response = await send(request);
      opened.resolve();
      return response;
    });
    await world.done(opened.promise);
    await world.sim.advanceAsync(0);
    signal("SIGINT");
    const { code, err } = await world.done(running);
    assert.deepEqual({ code, err }, { code: 0, err: "" });
  });
});

Deno.test("an invalid count is a usage error", async () => {
  await using world = await RestWorld.start();
  for (const count of ["0", "x", "-1", "1.5"]) {
    const args = ["subscribe", "office", `--count=${count}`];
    assert.equal((await ran(args, sendTo(world))).code, 2);
  }
});

/** Subscribes, calls `publish`, then reconfigures and removes the overlay, and with `stops` stops the node. */
async function subscribed(
  world: RestWorld,
  args: readonly string[],
  { publish = () => {}, stops = false } = {},
) {
  const opened = Promise.withResolvers<void>();
  const send = sendTo(world);
  const open: HttpClient = async (request) => {
    const response = await send(request);
    opened.resolve();
    return response;
  };
  const all = ["subscribe", ...args, ...root];
  const running = ran(all, open, world.sim.clock);
  await world.done(Promise.race([opened.promise, running]));
  publish();
  await world.ask("PUT", "/overlays/office/quarantine_after", {
    as: as.root,
    json: 9,
  });
  await world.ask("DELETE", "/overlays/office", { as: as.root });
  if (stops) {
    await world.done(world.node.stop());
    await world.sim.advanceAsync(patienceMs + 10_000);
  }
  return await world.done(running);
}
