/**
 * The setting `seeds` in programs, files, options, REST and the doctor.
 *
 * @module
 */
import assert from "node:assert/strict";
import { Ajv } from "ajv";
import schema from "../../docs/reference/settings.schema.json" with {
  type: "json",
};
import { overlaysOf } from "../../src/cli/options/overlay.ts";
import { checkOverlay } from "../../src/doctor/overlays.ts";
import { overlayFindings } from "../../src/protocol/doctor/overlay.ts";
import {
  resolveOverlaySettings,
  seedsOf,
} from "../../src/protocol/overlay/settings.ts";
import { readConfiguration } from "../../src/protocol/settings/read_configuration.ts";
import { as, holder, RestWorld } from "../http/rest_world.ts";
import { Cloud, ipOf, symmetric_key } from "./cloud.ts";

const fileOf = (given: object) => ({
  overlays: { town: { symmetric_key, ...given } },
});
const optionOf = (
  given: object,
) => [`town=${JSON.stringify({ symmetric_key, ...given })}`];

Deno.test("seeds: programs, files, their schema and --overlay take the same values", async () => {
  const isValid = new Ajv({ strict: false }).compile(schema);
  const rows: [object, string[] | undefined, number, string][] = [
    [{ seeds: "web, 10.1.1.7" }, ["web", "10.1.1.7"], 20599, "aes-256-gcm"],
    [{ seeds: [] }, [], 20599, "aes-256-gcm"],
    [{ seeds: ["web"], port: 7946 }, ["web"], 7946, "aes-256-gcm"],
    [{ seeds: "", ip: "::" }, undefined, 20598, "aes-256-gcm"],
  ];
  for (const [given, ...expected] of rows) {
    const cloud = new Cloud(), { overlays } = await cloud.start(0, given);
    const shown = overlays.settings("town");
    assert.deepEqual([seedsOf(shown), shown.port, shown.cipher], expected);
    await cloud.sim.settle(overlays.reconfigure("town", shown));
    assert.deepEqual(overlays.settings("town"), shown);
    assert.ok(isValid(fileOf(given)));
    assert.ok(readConfiguration(JSON.stringify(fileOf(given))).ok);
    assert.deepEqual(await overlaysOf(optionOf(given)), fileOf(given).overlays);
  }
});

Deno.test("seeds: an unset variable means multicast, also beside ip", async () => {
  const node = await new Cloud().start(0, { seeds: undefined, ip: "::" });
  assert.ok(node.overlays.settings("town").multicast);
});

Deno.test("seeds: the error for a wrong value says what to write", async () => {
  const rows: [object, RegExp][] = [
    [{ seeds: "web:7946" }, /without a port or prefix, such as web.internal/],
    [{ seeds: '["a","b"]' }, /by commas, without quotes or brackets/],
    [{ seeds: "a;b" }, /by commas/],
    [{ seeds: "dns:web" }, /without a port or prefix/],
    [{ seeds: "10.1.0.300" }, /a host name or address/],
    [{ seeds: [7] }, /a host name or address/],
    [{ seeds: 7 }, /as a list or a text/],
    [{ seeds: "localhost" }, /other hosts can reach/],
    [{ seeds: "127.0.0.1" }, /other hosts can reach/],
    [{ seeds: "web", multicast: { ttl: 1 } }, /either multicast or seeds/],
  ];
  for (const [given, advice] of rows) {
    await assert.rejects(new Cloud().start(0, given), advice);
    await assert.rejects(overlaysOf(optionOf(given)), advice);
    const read = readConfiguration(JSON.stringify(fileOf(given)));
    assert.match(JSON.stringify(!read.ok && read.problems), advice);
  }
});

Deno.test("seeds: an address of the other family is reported at once", async () => {
  const cloud = new Cloud();
  await cloud.start(0, { seeds: "web,fdaa::2" });
  assert.match(cloud.warnings.join(), /fdaa::2 can't be reached from 0.0.0.0/);
});

Deno.test("seeds: an overlay with racks can change to them", async () => {
  const cloud = new Cloud(), place = { ip: "0.0.0.0", port: 7946 };
  cloud.list(0);
  await cloud.start(0, place);
  const { overlays } = await cloud.start(1, { ...place, seeds: undefined });
  await cloud.sim.settle(
    overlays.reconfigure("town", { ...place, symmetric_key, seeds: "web" }),
  );
  await cloud.wait(100);
  assert.equal(overlays.members("town").length, 1);
});

Deno.test("seeds: REST adds, shows and changes them", async () => {
  const cloud = new Cloud();
  cloud.list(0);
  await cloud.start(0);
  await using rest = await RestWorld.start(undefined, cloud.sim);
  const added = await rest.ask("POST", "/overlays/town", {
    as: as.rest,
    json: { symmetric_key, seeds: "wbe" },
  });
  const owner = holder(added.json.token);
  const shown = await rest.ask("GET", "/configuration/town", { as: owner });
  assert.deepEqual(shown.json.configuration.seeds, ["wbe"]);
  const json = { ...shown.json.configuration, seeds: "web" };
  await rest.ask("PUT", "/overlays/town", { as: owner, json });
  await cloud.wait(100);
  assert.equal(rest.node.overlays.members("town").length, 1);
});

Deno.test("seeds: the doctor looks each up, also beside a running node", async () => {
  const cloud = new Cloud(), { sim } = cloud;
  cloud.list(0);
  await cloud.start(0);
  const rows: [string[], RegExp][] = [
    [["web"], /^ok .*10\.1\.0\.7, at UDP port 20599.*$/],
    [[], /^ok .*waits for other nodes.*$/],
    [["wbe"], /^error Cannot look up wbe.*$/],
    [["web", "wbe"], /^hint Cannot look up wbe.*\nok /],
  ];
  for (const [seeds, expected] of rows) {
    const settings = resolveOverlaySettings(
      "town",
      { symmetric_key, seeds },
      "",
    );
    const check = await sim.settle(
      checkOverlay(sim.host(ipOf(0)), settings, 3),
    );
    const lines = overlayFindings(check)
      .map(({ level, advice, message }) => `${level} ${advice ?? message}`);
    assert.match(lines.join("\n"), expected);
  }
});
