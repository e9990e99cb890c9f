/**
 * In a change of settings, "protected" stands for the present secret. Every other placeholder is refused.
 *
 * @module
 */
import assert from "node:assert/strict";
import { connectOverlay, SettingsError, startNode } from "../../mod.ts";
import { nodeSettingsOf } from "../../src/protocol/settings/configuration.ts";
import { withPresentSecrets } from "../../src/protocol/settings/placeholders.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { Secret } from "../../src/wire/secret.ts";
import { reconfigurationOf } from "../support/reconfiguration.ts";
import { cluster } from "../support/sim_cluster.ts";
import { configuredOnly } from "../support/sim_distribution.ts";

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
  await using formed = await cluster(
    1,
    { seed: 1 },
    { topologies: { gossip: { secret: "real" } } },
  );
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
  await sim.settle(a.node.connect(b.name));
  assert.deepEqual(a.node.nodes().map(({ node }) => node), [b.name]);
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
  const file = reconfigurationOf(node, configuration);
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

const placeholders = [
  ...["protected", "undefined", "null", "[object Promise]"],
  ...["${KEY}", "${KEY:-x}", "${env.KEY}", "cluster-of-the-shop-${KEY}"],
  ...["$KEY", "$(KEY)", "$(cat /run/key)", "%KEY%", "{{ .Values.key }}"],
  ...["@/etc/rookery/cookie", "@./cookie", "@secrets/key", "@cookie.txt"],
  ...["/run/secrets/Cookie", "./cookie", "~/.erlang.cookie", "cookie.txt"],
  ...[
    "/data/shop/cookie",
    "/Shop/db_key",
    "C:\\keys\\cookie",
    "secrets/cookie",
  ],
];

Deno.test("a random secret may have slashes", () => {
  for (
    const cookie of [
      ...["/kq3Zt8Xw1/Hn5Rv0Lp7Yb2/Mc9Df4Gs6Ja1Ue8Wi3o=", "/tx4b/qe7Nn2Vz9Kd5"],
      ...["./k!9#Zt8Xw1(Hn5Rv0", "shop/production", "/0123456789abcdef"],
    ]
  ) assert.deepEqual(withPresentSecrets({ cookie }, undefined), { cookie });
});

/** The settings that a refusal names. */
async function refusedIn(attempt: Promise<unknown>): Promise<string[]> {
  const error = await attempt.then(() => "accepted", (error) => error);
  assert.ok(error instanceof SettingsError, String(error));
  for (const problem of error.problems) {
    assert.match(problem, /Give the secret itself$/);
  }
  return error.problems.map((problem) => problem.split(":")[0]!);
}

Deno.test("a placeholder is refused wherever a secret is given, also in a simulation", async () => {
  const { overlays, ...real } = settingsWith("real");
  await using formed = await cluster(1, { seed: 1 }, real);
  const { sim, members: [{ node }] } = formed;
  await sim.settle(node.overlays.add("office", overlays.office));
  const world = sim.host("10.0.0.9");
  const ofOverlay = ["symmetric_key", "symmetric_keys.0.key", "secret"];
  const ofNode = [
    "topologies.gossip.secret",
    "distribution.cookie",
    ...ofOverlay.map((name) => `overlays.office.${name}`),
    "http.superuser.password",
  ];
  for (const secret of placeholders) {
    const http = { superuser: { username: "root", password: secret } };
    const settings = { ...settingsWith(secret), http };
    const overlay = overlayWith(secret);
    const client = { port: 6667, symmetric_key: secret };
    const attempts: [Promise<unknown>, string[]][] = [
      [startNode(settings, world), ofNode],
      [node.overlays.add("late", overlay), ofOverlay],
      [node.topologies.add("late", { secret }), ["topologies.late.secret"]],
      [node.reconfigureHttp(http), ["superuser.password"]],
      [connectOverlay(client, world), ["symmetric_key"]],
    ];
    if (secret !== "protected") {
      attempts.push(
        [node.overlays.reconfigure("office", overlay), ofOverlay],
        [node.topologies.reconfigure("gossip", { secret }), ["secret"]],
        [node.reconfigureDistribution({ cookie: secret }), ["cookie"]],
      );
    }
    assert.deepEqual(
      await sim.settle(Promise.all(attempts.map(([it]) => refusedIn(it)))),
      attempts.map(([, names]) => names),
    );
    const read = readConfiguration(JSON.stringify(settings));
    assert.ok(!read.ok);
    assert.equal(read.problems.length, ofNode.length);
  }
});

Deno.test("a secret may contain the characters and words of placeholders", () => {
  const secrets = ["pa$$WORD", "$2b$12$abc", "100%SURE%", "not undefined"];
  secrets.push("@dm1n.Pass", "@x/9+Zq!", "me@host/path");
  for (const secret of [...secrets, "a{{b}}", "x$(y)z", "q${9!}"]) {
    assert.ok(readConfiguration(JSON.stringify(settingsWith(secret))).ok);
  }
});
