/**
 * `rookery doctor` with BEAM nodes.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import type { Finding } from "../../src/protocol/doctor/finding.ts";
import { Beam, cookie } from "../support/beam/beam.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";

const ignore = needs("ip", "erl", "elixir");
const script = fileURLToPath(new URL("skewed_doctor.ts", import.meta.url));

Deno.test({
  name:
    "the doctor connects to a BEAM node, and finds a different clock and a wrong cookie",
  ignore,
}, async () => {
  await using lan = await segment(2);
  await using beam = await Beam.start(lan.host(1));
  const findingsWith = async (givenCookie: string, lateSeconds: number) => {
    const printed = await lan.host(0).run([
      ...[Deno.execPath(), "run", "--quiet", "--no-prompt", "--allow-net"],
      ...[script, beam.node, givenCookie, String(lateSeconds)],
    ]);
    const findings: Finding[] = JSON.parse(printed);
    return findings.filter(({ code }) => code !== "no_epmd")
      .map(({ level, code }) => `${level} ${code}`);
  };
  assert.deepEqual(await findingsWith(cookie, 0), [
    "ok epmd_responds",
    "ok connected",
  ]);
  assert.deepEqual(await findingsWith(cookie, 100), [
    "hint clock_skew",
    "ok epmd_responds",
    "ok connected",
  ]);
  assert.deepEqual(await findingsWith("wrong", 0), [
    "error wrong_cookie",
    "ok epmd_responds",
  ]);
});
