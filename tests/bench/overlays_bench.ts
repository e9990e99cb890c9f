/**
 * Overlays beside NATS: the CPU time of all processes for a delivered event, including the NATS server, and the delay under
 * loss. Each system has its own LAN of network namespaces: one host publishes, and up to eight subscribe. In `bridges`, each
 * program is a client of a node on its host. Every event must arrive once and in order.
 *
 * Needs root, `ip`, `nft` and `nats-server`, and installs the client of NATS in `dist/overlays`. A run takes a minute.
 *
 * - `RUNS` (3) sets their number. The table has the medians.
 * - `ONLY` selects some of `nats`, `nodes`, `bridges` and `released`, the nodes of the latest release.
 * - `PROFILE` names a folder, which gets a profile of each process.
 *
 * @module
 */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cp } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { needsRelease } from "../compat/checkout.ts";
import { bundle } from "../runtimes/bundle.ts";
import { needs } from "../support/needs.ts";
import {
  type Host,
  type RunningProcess,
  type Segment,
  segment,
} from "../support/netns.ts";
import { releasedCopy, root } from "./released.ts";
import { median, type Row } from "./table.ts";

const steady = {
  subscribers: 3,
  count: 300,
  size: 100,
  rate: 200,
  together: 1,
  lossPercent: 0,
};
type Load = typeof steady;

const warmUp: Load = {
  ...steady,
  subscribers: 8,
  count: 2_000,
  rate: 500,
  together: 10,
};

/** With ever fewer subscribers. */
const loads: Readonly<Record<string, Load>> = {
  "8 subscribers": { ...steady, subscribers: 8 },
  "events of 10 kB": { ...steady, count: 100, rate: 100, size: 10_000 },
  "5 % loss": { ...steady, subscribers: 1, rate: 50, lossPercent: 5 },
  "a burst of 10,000": {
    ...steady,
    subscribers: 1,
    count: 10_000,
    together: 10_000,
  },
};

interface System {
  readonly name: string;
  readonly lan: Segment;
  readonly servers: readonly RunningProcess[];
  /** For each host its program, and then the node of a client. The publisher comes first. */
  readonly hosts: RunningProcess[][];
}

const installed = `${root}dist/overlays`;
const library = "tests/bench/overlays/library";

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "nft", "nats-server", "npm") || needsRelease()) return [];
  const names = (Deno.env.get("ONLY") ?? "nats,nodes,bridges").split(",");
  await cp(`${root}tests/bench/overlays`, installed, { recursive: true });
  execFileSync("npm", ["install", "--silent", "--ignore-scripts"], {
    cwd: installed,
  });
  await using copy = await releasedCopy("tests/bench/overlays");
  await using today = await bundle([`${library}.ts`]);
  await using released = await bundle([`${copy.folder}/${library}.ts`]);
  const rows: Row[] = [];
  for (let left = Number(Deno.env.get("RUNS") ?? 3); left > 0; left--) {
    await using made = new AsyncDisposableStack();
    const systems: System[] = [];
    for (const name of names) {
      const folder = name === "released"
        ? `${released.folder}/${copy.folder}`
        : today.folder;
      systems.push(
        await start(
          name,
          made.use(await segment(10)),
          `${folder}/${library}.js`,
        ),
      );
    }
    rows.push(...await compare(systems));
  }
  return [...Map.groupBy(rows, ({ name }) => name).values()]
    .map((same) => ({
      ...same[0]!,
      value: median(same.map(({ value }) => value)),
    }));
}

async function compare(systems: readonly System[]): Promise<readonly Row[]> {
  const rows: Row[] = [];
  // Subscriptions in gossiperl's protocol take a round or two.
  await sleep(4_500);
  for (const system of systems) await measure(system, warmUp);
  for (const [title, load] of Object.entries(loads)) {
    for (const system of systems) await stopFrom(system, load.subscribers + 1);
    await sleep(1_000);
    const isLossy = load.lossPercent > 0;
    const what = `${title}, ${
      isLossy ? "99th percentile of the delay" : "CPU time"
    }`;
    let ofNats: number | undefined;
    for (const system of systems) {
      const { cpuUs, delayMs } = await measure(system, load);
      const value = isLossy ? delayMs : cpuUs;
      const name = `${what}: ${system.name}`;
      rows.push({ name, value, unit: isLossy ? "ms" : "µs" });
      if (ofNats) {
        rows.push({ name: `${name} / nats`, value: value / ofNats, unit: "" });
      }
      if (system.name === "nats") ofNats = value;
    }
  }
  for (const system of systems) await stopFrom(system, 0);
  return rows;
}

async function start(
  name: string,
  lan: Segment,
  bundled: string,
): Promise<System> {
  const { address } = lan.host(9);
  const servers = name === "nats"
    ? [lan.host(9).spawn(["nats-server", "-a", address])]
    : [];
  const launch = async (host: Host, kind: string, role: string) => {
    const folder = Deno.env.get("PROFILE");
    const flags = folder
      ? [
        "--cpu-prof",
        `--cpu-prof-dir=${folder}/${name}-${role}-${host.address}`,
      ]
      : [];
    const script = [
      `${installed}/host.js`,
      kind,
      role,
      kind === "nats" ? address : bundled,
    ];
    const command = [
      Deno.execPath(),
      "run",
      "-A",
      "--no-config",
      "--no-lock",
      ...flags,
      ...script,
    ];
    const process = host.spawn(command, { input: true, cwd: installed });
    await ask(process, "count");
    return process;
  };
  const hosts = await Promise.all(
    lan.hosts.slice(0, 9).map(async (host, index) => {
      const role = index === 0 ? "publisher" : "subscriber";
      if (name !== "bridges") {
        return [await launch(host, name === "nats" ? name : "node", role)];
      }
      const node = await launch(host, "node", "bridge");
      return [await launch(host, "client", role), node];
    }),
  );
  return { name, lan, servers, hosts };
}

async function stopFrom({ hosts }: System, index: number) {
  await Promise.all(
    hosts.splice(index).map(async (processes) => {
      for (const process of processes) {
        await ask(process, "stop");
        await Promise.race([process.status, sleep(5_000, 0, { ref: false })]);
      }
    }),
  );
}

let loadsSent = 0;

async function measure({ name, lan, servers, hosts }: System, given: Load) {
  const load = loadsSent++;
  const [publisher, ...subscribers] = hosts.map(([own]) => own!);
  const processes = [...hosts.flat(), ...servers];
  const askAll = <Result>(command: string, argument?: unknown) =>
    Promise.all(
      subscribers.map((each) => ask<Result>(each, command, argument)),
    );
  await askAll("expect", load);
  if (given.lossPercent > 0) await lose(lan, given.lossPercent);
  const before = threadTimesNs(processes);
  await ask(publisher!, "send", { ...given, load });
  await sleep(30);
  for (let looks = 0; looks < 100; looks++) {
    if ((await askAll<number>("count")).every((got) => got >= given.count)) {
      break;
    }
    await sleep(300);
  }
  let cpuNs = 0;
  for (const [thread, ns] of threadTimesNs(processes)) {
    cpuNs += ns - (before.get(thread) ?? 0);
  }
  if (given.lossPercent > 0) await lose(lan, 0);
  const results = await askAll<{ delaysMs: number[]; misplaced: number }>(
    "result",
  );
  for (const { delaysMs, misplaced } of name === "released" ? [] : results) {
    assert.deepEqual([delaysMs.length, misplaced], [given.count, 0], name);
  }
  const delaysMs = results.flatMap(({ delaysMs }) => delaysMs).sort((a, b) =>
    a - b
  );
  const delayMs = delaysMs[Math.floor(0.99 * delaysMs.length)]!;
  return { cpuUs: cpuNs / 1_000 / delaysMs.length, delayMs };
}

/** Drops a share of what the first subscriber sends and receives, always at the receiver. */
async function lose(lan: Segment, percent: number) {
  for (const index of [0, 1, 9]) {
    const source = `${index === 1 ? "!= " : ""}${lan.host(1).address}`;
    const rule =
      `iifname eth0 ip saddr ${source} numgen random mod 100 < ${percent} drop`;
    const chain =
      `chain loss { type filter hook prerouting priority -450; ${rule}; }`;
    await lan.host(index).run([
      "nft",
      percent ? `table ip bench { ${chain}; }` : "delete table ip bench",
    ]);
  }
}

function threadTimesNs(processes: readonly RunningProcess[]) {
  const times = new Map<string, number>();
  for (const { pid } of processes) {
    for (const { name } of Deno.readDirSync(`/proc/${pid}/task`)) {
      try {
        times.set(
          name,
          parseInt(
            Deno.readTextFileSync(`/proc/${pid}/task/${name}/schedstat`),
          ),
        );
      } catch (error) {
        // An idle thread has just ended.
        if (!(error instanceof Deno.errors.NotFound)) throw error;
      }
    }
  }
  return times;
}

async function ask<Result>(
  process: RunningProcess,
  command: string,
  argument?: unknown,
): Promise<Result> {
  await process.writeLine(JSON.stringify([command, argument]));
  return JSON.parse(await process.waitFor(/^\[/))[0];
}
