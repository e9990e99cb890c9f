/**
 * In a change of settings, "protected" stands for the present secret. At a start, it gets a warning.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Reconfiguration } from "../../src/http/reconfiguration.ts";
import { nodeSettingsOf } from "../../src/protocol/settings/configuration.ts";
import { withPresentSecrets } from "../../src/protocol/settings/placeholders.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { Secret } from "../../src/wire/secret.ts";
import { cluster } from "../support/sim_cluster.ts";
import { configuredOnly, eventsOf } from "../support/sim_distribution.ts";

const overlayWith = (key: string) => ({
  port: 6666,
  symmetric_key: key,
  symmetric_keys: [{ id: "a", key }],
  secret: key,
  multicast: { ip: "239.255.1.1" },
});

const settingsWith = (secret: string) => ({
  topologies: { gossip: { secret } },
  distribution: { cookie: secret },
  overlays: { office: overlayWith(secret) },
});

const asJson = (value: unknown) => JSON.parse(JSON.stringify(value));

function revealed(value: unknown): unknown {
  if (value instanceof Secret) return value.reveal();
  if (typeof value !== "object" || !value) return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, each]) => [key, revealed(each)]),
  );
}

Deno.test("what settings() returns can be put back, also as JSON", async () => {
  await using formed = await cluster(1, { seed: 1 }, {
    topologies: { gossip: { secret: "real" } },
  });
  const { sim, members: [{ node }] } = formed;
  await sim.settle(node.overlays.add("office", overlayWith("real")));
  await sim.settle(
    node.overlays.add("wide", {
      port: 7777,
      ip: "10.0.0.1",
      symmetric_key: "real",
    }),
  );
  for (const parts of [node.overlays, node.topologies]) {
    for (const name of parts.names()) {
      const before = parts.settings(name);
      for (const given of [before, asJson(before)]) {
        await sim.settle(parts.reconfigure(name, given));
        assert.deepEqual(revealed(parts.settings(name)), revealed(before));
      }
    }
  }
});

Deno.test("a node keeps its cookie if a change has the placeholder", async () => {
  await using formed = await cluster(2, { seed: 1 }, configuredOnly());
  const { sim, members: [a, b] } = formed;
  await sim.settle(a.node.reconfigureDistribution({ cookie: "protected" }));
  assert.equal(await sim.settle(a.node.connect(b.name)), true);
});

Deno.test("a placeholder in a list of keys stands for the key with its id, and is refused without one", () => {
  const present = {
    keys: ["a", "b"].map((id) => ({ id, key: new Secret(id) })),
  };
  const given = (id: string) => ({
    member_name: "protected",
    keys: [{ id, key: "protected" }],
  });
  const filled = withPresentSecrets(given("b"), present);
  assert.equal(filled.keys[0]!.key, present.keys[1]!.key);
  assert.equal(filled.member_name, "protected");
  assert.throws(
    () => withPresentSecrets(given("c"), present),
    /keys\.0\.key: "protected" stands for the present secret, but there is none/,
  );
});

Deno.test("a reloaded file with placeholders keeps the secrets in force", async () => {
  const fileWith = (secret: string, more = {}) =>
    JSON.stringify({
      ...settingsWith(secret),
      http: { read_token: secret },
      superuser: { username: "root", password: secret },
      ...more,
    });
  const read = readConfiguration(fileWith("32 random characters, not a word"));
  assert.ok(read.ok);
  const { configuration } = read.value;
  const { http: _, overlays, ...settings } = nodeSettingsOf(configuration);
  await using formed = await cluster(1, { seed: 1 }, settings);
  const { sim, members: [{ node }] } = formed;
  await sim.settle(node.overlays.add("office", overlays!["office"]!));
  const file = new Reconfiguration(node, configuration);
  const reload = (more = {}) =>
    sim.settle(file.reconfigure(fileWith("protected", more)));
  assert.deepEqual(await reload(), { ok: true, changes: new Map() });

  await sim.settle(node.overlays.reconfigure("office", overlayWith("newer")));
  assert.ok((await reload()).ok);
  assert.equal(
    node.overlays.settings("office").symmetric_key.reveal(),
    "newer",
  );

  const renamed = await reload({
    overlays: { other: overlayWith("protected") },
  });
  assert.ok(!renamed.ok);
  assert.match(renamed.problems[0]!.message, /^overlays.other.symmetric_key: /);
  assert.deepEqual(node.overlays.names(), ["office"]);
});

Deno.test("each placeholder at a start gets a warning", async () => {
  const { overlays, ...settings } = settingsWith("protected");
  await using formed = await cluster(1, { seed: 1 }, settings);
  const { sim, members: [member] } = formed;
  await sim.settle(member.node.overlays.add("office", overlays.office));
  await sim.settle(
    member.node.topologies.add("late", { port: 4000, secret: "protected" }),
  );
  assert.deepEqual(
    eventsOf(member, "distribution_warning").filter(({ reason }) =>
      reason === "placeholder_secret"
    ).map(({ message }) => message.split(":")[0]),
    [
      "topologies.gossip.secret",
      "distribution.cookie",
      "topologies.late.secret",
    ],
  );
  assert.deepEqual(
    eventsOf(member, "overlay_warning").map(({ setting }) => setting),
    ["symmetric_key", "symmetric_keys.0.key", "secret"],
  );
});
