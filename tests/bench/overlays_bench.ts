/**
 * Overlays beside NATS and Mosquitto: the CPU time of all processes for a delivered event, including the broker, and the
 * delays under loss and on narrow links. Each system has its own LAN of network namespaces. In `bridges`, each program is a
 * client of a node on its host. `tcp` is `node.group(name).broadcast(event)`. `floor` is `overlays/honest.ts`.
 *
 * Needs root, `ip`, `nft`, `tc`, `openssl` and the brokers, and installs their clients in `dist/overlays`. It takes about
 * five minutes.
 *
 * - `ONLY` selects some of `kinds` in `overlays/systems.ts`. Ratios refer to the first and to the floor, so
 *   `ONLY=released,nodes` compares with the latest release.
 * - `LOADS` selects some of `overlays/loads.ts`.
 * - `ROUNDS` (3) repeats each measurement of CPU time. The systems take turns, and the table has the medians.
 * - `RUNTIME=node26` runs the programs on Node instead of Deno.
 * - `PROFILE` names a folder, which gets a profile of each process.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { needsRelease } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { needs } from "../support/needs.ts";
import { segment } from "../support/netns.ts";
import { type Load, loads, warmUp } from "./overlays/loads.ts";
import { measure, type Sample } from "./overlays/measure.ts";
import {
  install,
  kinds,
  start,
  stopFrom,
  type System,
} from "./overlays/systems.ts";
import { releasedCopy } from "./released.ts";
import { median, roundsOr, type Row, selected, table } from "./table.ts";

const library = "tests/bench/overlays/library";
const isReleased = (name: string) => name.startsWith("released");
const runtimes: Readonly<Record<string, readonly string[]>> = {
  deno: [Deno.execPath(), "run", "-A", "--no-config", "--no-lock"],
  node26: ["node26"],
};

export async function run(): Promise<readonly Row[]> {
  const all = Object.keys(kinds);
  const names = selected("ONLY", all, all.filter((name) => !isReleased(name)));
  const wanted = selected("LOADS", Object.keys(loads));
  const chosen = Object.entries(loads).flatMap(([name, load]) =>
    wanted.includes(name) ? [load] : []
  );
  const [runtime] = selected("RUNTIME", Object.keys(runtimes));
  const brokers = names.flatMap((name) => kinds[name]!.broker?.[0] ?? []);
  if (
    needs("ip", "nft", "tc", "openssl", "npm", ...brokers) || needsRelease()
  ) return [];

  await using made = new AsyncDisposableStack();
  const bundled = async (path: string) =>
    `${made.use(await bundle([`${path}.ts`])).folder}/${path}.js`;
  const today = await bundled(library);
  const copy = names.some(isReleased) &&
    made.use(await releasedCopy("tests/bench/overlays"));
  const released = copy ? await bundled(`${copy.folder}/${library}`) : today;
  const systems: System[] = [];
  for (const name of names) {
    const lan = made.use(await segment(chosen[0]!.subscribers + 2));
    if (systems.length === 0) await install(lan.hosts.at(-1)!.address);
    const source = isReleased(name) ? released : today;
    systems.push(await start(name, lan, runtimes[runtime!]!, source));
  }
  for (const system of systems) await measure(system, warmUp);
  const rows: Row[] = [];
  for (const load of chosen) {
    for (const system of systems) await stopFrom(system, load.subscribers + 1);
    await sleep(1_000);
    // The floor's window doesn't adapt to a narrow link.
    const able = systems.filter(({ name }) => name !== "floor" || !load.narrow);
    const results = await compare(able, load);
    // A run is long, and a later load may fail.
    if (load !== chosen.at(-1)) console.error(table(results));
    rows.push(...results);
  }
  for (const system of systems) await stopFrom(system, 0);
  return rows;
}

async function compare(
  systems: readonly System[],
  load: Load,
): Promise<readonly Row[]> {
  /** For each round, the sample of each system. */
  const rounds: Sample[][] = [];
  const rowsOf = (what: string, key: keyof Sample, unit: string) =>
    systems.flatMap((system, index) => {
      const name = `${load.title}, ${what}: ${system.name}`;
      const values = rounds.map((samples) => samples[index]![key]);
      const ratios = systems.slice(0, index).flatMap((base, at) =>
        at > 0 && base.name !== "floor" ? [] : [{
          name: `${name} / ${base.name}`,
          value: median(
            values.map((it, round) => it / rounds[round]![at]![key]),
          ),
          unit: "",
        }]
      );
      return [{ name, value: median(values), unit }, ...ratios];
    });
  if (load.lossPercent) {
    // This load is long and light, so all systems take it at once.
    rounds.push(await Promise.all(systems.map((each) => measure(each, load))));
    return rowsOf("99th percentile of the delay", "percentile99Ms", "ms");
  }
  const count = load.narrow ? 1 : roundsOr(3);
  // Each load runs other code, which V8 must compile first.
  for (const system of load.narrow ? [] : systems) await measure(system, load);
  while (rounds.length < count) {
    const samples: Sample[] = [];
    for (const turn of systems.keys()) {
      const index = (turn + rounds.length) % systems.length;
      samples[index] = await measure(systems[index]!, load);
    }
    rounds.push(samples);
  }
  return load.narrow
    ? [
      ...rowsOf("median delay", "medianMs", "ms"),
      ...rowsOf("cores needed", "cores", ""),
    ]
    : rowsOf("CPU time", "cpuUs", "µs");
}
