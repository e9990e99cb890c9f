/**
 * Runs the doctor with a clock that is behind, and prints its findings about a node as JSON:
 * `deno run --allow-net skewed_doctor.ts <node> <cookie> <seconds behind>`.
 *
 * @module
 */
import { examine } from "../../src/doctor/examine.ts";
import { realWorld } from "../../src/ports/real_world.ts";
import { findingsOf } from "../../src/protocol/doctor/findings.ts";
import { Secret } from "../../src/wire/secret.ts";
import { breakable } from "../support/overlay_world.ts";

const [node = "", cookie = "", late = ""] = Deno.args;
const world = breakable(realWorld(), -Number(late) * 1_000);
const seen = await examine(world, {
  overlays: [],
  seconds: 1,
  connect: [node],
  cookie: new Secret(cookie),
  tls: false,
  epmdPort: 4_369,
});
console.log(JSON.stringify(findingsOf(seen)));
Deno.exit();
