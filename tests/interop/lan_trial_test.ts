/**
 * Do boxes that share a working link find each other, whatever happens to the network? An ordinary run has a few scenes.
 *
 * - `ROOKERY_SEEDS=all` runs all of them on each runtime, or those that match the pattern in `ROOKERY_LAN_SCENES`.
 * - `ROOKERY_LAN_MS=12000` also checks the promised time, which needs a quiet machine.
 * - `ROOKERY_LAN_JOBS` is the number of scenes at once; default 3.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { bundle } from "../runtimes/bundle.ts";
import { bundled } from "../support/bundled.ts";
import { needs } from "../support/needs.ts";
import { inFullRun, someOf } from "../support/sim_scenario.ts";
import { Lan, type Runtime } from "./lan/lan.ts";
import { scenes } from "./lan/scenes.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const program = "tests/interop/lan/box_program";
const ignore = needs("ip", "nft", "openssl");
const scenesAtOnce = Number(Deno.env.get("ROOKERY_LAN_JOBS") ?? 3);
const wanted = new RegExp(Deno.env.get("ROOKERY_LAN_SCENES") ?? "");
const { common = [], permissions = [] } = Object.groupBy(
  Object.keys(scenes).filter((name) => wanted.test(name)),
  // Only Deno has permissions, so these scenes have a test of their own.
  (name) => name.endsWith("net_only_says_why") ? "permissions" : "common",
);

Deno.test(
  "boxes find each other behind a snooping switch, after DHCP or beside a VPN",
  { ignore },
  () =>
    play(
      deno,
      someOf("scenes", [
        "snooping_switch_two_processes",
        "boot_before_dhcp_one_image",
        "new_addresses_subnet_net_only",
        "vpn_all",
        "vpn_says_why",
      ]),
    ),
);

Deno.test(full("all scenes on this runtime"), () => play(deno, common));

Deno.test(
  full("a box names the permission that it lacks"),
  () => play(deno, permissions),
);

for (const runtime of ["node26", "bun"]) {
  Deno.test(full(`all scenes on ${runtime}`, needs(runtime)), async () => {
    await using bundles = await bundle([`${program}.ts`]);
    await play(() => [runtime, `${bundles.folder}/${program}.js`], common);
  });
}

function full(name: string, isLacking = false) {
  const test = inFullRun(name);
  return { ...test, ignore: test.ignore || ignore || isLacking };
}

function deno({ netOnly }: Parameters<Runtime>[0]): string[] {
  return [
    ...[Deno.execPath(), "run", "--quiet", "--no-check", "--allow-net"],
    `--config=${root}/deno.json`,
    ...netOnly ? [] : ["--allow-sys=networkInterfaces"],
    bundled(`${program}.ts`),
  ];
}

async function play(runtime: Runtime, names: readonly string[]) {
  const waiting = names.values(), failures: string[] = [];
  await Promise.all(Array.from({ length: scenesAtOnce }, async () => {
    for (const name of waiting) {
      await using lan = new Lan(runtime);
      const printed = () => lan.boxes.map((box) => box.printed).join("\n");
      try {
        await scenes[name]!(lan);
        assert.doesNotMatch(printed(), /Requires \w+ access|crashed/);
      } catch (error) {
        failures.push(`${name}: ${error}\n${printed()}`);
        lan.notes.push("failed");
      }
      console.log(name, lan.notes.join(", "));
    }
  }));
  assert(failures.length === 0, failures.join("\n"));
}
