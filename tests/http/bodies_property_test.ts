import assert from "node:assert/strict";
import * as fc from "fast-check";
import { fromTransition } from "xstate";
import type { ActorEvent } from "../../src/api/erlang.ts";
import { routes } from "../../src/http/routes/mod.ts";
import type { LogControl } from "../../src/http/host.ts";
import type { LogLevels } from "../../src/protocol/settings/logging.ts";
import { seedOf, tries } from "../support/sim_scenario.ts";
import { as, key, office, RestWorld } from "./rest_world.ts";

/** Bodies tried on each route. The seed differs by commit. */
const bodiesPerRoute = tries(500);

/** Values for a setting or field. */
const value: fc.Arbitrary<unknown> = fc.oneof(
  fc.jsonValue({ maxDepth: 3 }),
  fc.constantFrom<unknown>(
    ...[0, 1, -1, 1.5, 65_535, 65_536, 1e308, null, true, "", "x"],
    ...["239.1.2.3", "10.0.0.2", "::1", "protected", [], {}, [[]]],
    "\u0000\u001b[2J",
    "\ud800",
    "__proto__",
  ),
);

const settingNames = [
  ...Object.keys(office),
  ...["ip", "iface", "ip_hint", "racks", "rack_name", "cipher"],
  ...["symmetric_keys", "quarantine_after", "members_max", "__proto__"],
  ...["constructor", "toString", "recipient_ip", "recipient_port", "chat"],
  ...["port", "multicast_addr", "announce", "path", "nonsense"],
  ...["level", "levels"],
];

/** Objects that resemble settings, digests and other bodies. */
const nearly: fc.Arbitrary<unknown> = fc.tuple(
  fc.constantFrom<object>(
    office,
    { ip: "10.0.0.1", port: 7000, symmetric_key: key },
    { chat: [{ text: "x", string: 1 }] },
    { path: "overlays/office" },
    { level: "debug", levels: { "overlays/office": "off" } },
    {},
  ),
  fc.array(fc.tuple(fc.constantFrom(...settingNames), value), { maxLength: 3 }),
).map(([base, changes]) => ({ ...base, ...Object.fromEntries(changes) }));

/** Random bytes, random JSON, and almost valid bodies. */
const body: fc.Arbitrary<Uint8Array<ArrayBuffer>> = fc.oneof(
  fc.uint8Array({ maxLength: 200 }).map((bytes) => new Uint8Array(bytes)),
  fc.string({ unit: "binary", maxLength: 200 }).map(utf8),
  value.map(json),
  nearly.map(json),
  fc.tuple(nearly, fc.nat()).map(([given, at]) => {
    const text = JSON.stringify(given);
    return utf8(text.slice(0, at % (text.length + 1)));
  }),
);

/** Replies to every call. */
const worker = fromTransition((state: null, event: ActorEvent) => {
  if (event.type === "call") event.reply(null);
  return state;
}, null);

for (const { method, path } of routes.filter(({ body }) => body)) {
  Deno.test(`no body makes ${method} ${path} fail with 500, and a refused one changes nothing`, async () => {
    const log = keptLevels();
    await using world = await RestWorld.with({ log });
    await world.overlay();
    await world.overlay("busy", {
      ...office,
      port: 7666,
      multicast: { ip: "239.1.2.5" },
    });
    const known = path.replace(":overlay", "office").replace(
      ":topology",
      "gossip",
    ).replace(":name", "worker");
    world.node.erlang.spawn("worker", worker);
    const added = path.replace(/:\w+/, "another");
    const isNew = method === "POST" && /:(overlay|topology)$/.test(path) &&
      !path.includes("digest");
    if (!isNew) await world.done(world.node.topologies.add("gossip", {}));
    let refused = 0;
    const property = fc.property(
      body,
      fc.constantFrom(
        "quarantine_after",
        "multicast",
        "__proto__",
        "%00",
        "port",
      ),
      async (bytes, setting) => {
        const target = isNew ? added : known.replace(":setting", setting);
        const before = stateOf(world, log);
        const { status, text } = await world.ask(method, target, {
          // May call all of these routes.
          as: as.root,
          body: bytes,
        });
        assert.notEqual(status, 500, text);
        for (const hidden of [key, "hush-a-bye"]) {
          assert(!text.includes(hidden), text);
        }
        if (status >= 400) {
          refused++;
          assert.equal(stateOf(world, log), before, text);
        }
        await removeAdded(world);
        const { node } = world;
        if (!node.overlays.names().includes("office")) await world.overlay();
      },
    );
    await fc.assert(property, {
      numRuns: bodiesPerRoute,
      seed: seedOf(`${method} ${path}`),
    });
    assert(refused > bodiesPerRoute / 10, `${refused} refused`);
  });
}

Deno.test("no name in a path causes a 500", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  const part = fc.oneof(
    fc.string({ unit: "binary", maxLength: 40 }).map(encode),
    fc.string({ maxLength: 40 }).map(encode),
    fc.constantFrom(
      "%",
      "%zz",
      "%00",
      "..",
      "%2e%2e",
      "%2f",
      "__proto__",
      "office",
      "",
      "a@b",
    ),
  );
  const routeIndex = fc.nat(routes.length - 1);
  const property = fc.property(
    routeIndex,
    part,
    part,
    async (index, one, other) => {
      const { method, path } = routes[index]!;
      if (path.endsWith("/events")) return;
      const parts = [one, other];
      const target = path.replace(/:\w+/g, () => parts.pop() ?? "x");
      const sent = { as: as.root, ...(method === "GET" ? {} : { body: "{}" }) };
      const response = await world.done(world.send(method, target, sent));
      await response.body?.cancel();
      assert.notEqual(response.status, 500, `${method} ${target}`);
      if (!world.node.overlays.names().includes("office")) {
        await world
          .overlay();
      }
    },
  );
  await fc.assert(property, {
    numRuns: bodiesPerRoute,
    seed: seedOf("paths"),
  });
});

/** Everything that a refused request must not change. */
function stateOf({ node, sim }: RestWorld, log: LogControl): string {
  const overlays = node.overlays.names().map((name) =>
    node.overlays.settings(name)
  );
  const sockets = sim.network.openSockets();
  const topologies = node.topologies.names();
  return JSON.stringify([overlays, topologies, sockets, log.levels()]);
}

/** Stores log levels without a log. */
function keptLevels(): LogControl {
  let levels: LogLevels = { level: "info", levels: {} };
  return { levels: () => levels, setLevels: (given) => levels = given };
}

async function removeAdded({ node }: RestWorld): Promise<void> {
  await node.topologies.remove("another");
  if (node.overlays.names().includes("another")) {
    await node.overlays.remove("another");
  }
}

function encode(text: string): string {
  return encodeURIComponent(text.toWellFormed());
}

function json(given: unknown): Uint8Array<ArrayBuffer> {
  return utf8(JSON.stringify(given));
}

function utf8(text: string): Uint8Array<ArrayBuffer> {
  return new TextEncoder().encode(text);
}

Deno.test("a body with the names of inherited properties is refused like any other", async () => {
  await using world = await RestWorld.start();
  await world.overlay();
  for (const name of ["toString", "constructor"]) {
    const { status, text } = await world.ask(
      "PUT",
      "/overlays/office/multicast",
      { as: as.root, body: json({ [name]: { caller: null } }) },
    );
    assert.equal(status, 409, text);
  }
});
