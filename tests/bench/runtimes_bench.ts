/**
 * Compares the runtimes: the same node, bundled as for npm, on Deno, Node 26 and Bun.
 *
 * Each round measures all of them, so that other programs on the machine affect each one. For the same reason, start-up is
 * processor time, and rates are those for each second of it. Runtimes that aren't installed are left out.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { bundle } from "../runtimes/bundle.ts";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs, whereIs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import { deno, median, type Row, table } from "./table.ts";
import { processorMs, residentMb } from "./usage.ts";

const rounds = 3;

/** Time until the idle phase, in ms. Deno collects the garbage of the start after 30 to 40 s. */
const settlingMs = 50_000;

/** Duration of the idle phase, in ms. */
const idleMs = 20_000;

/** About as many as a runtime answers. */
const digestsPerSecond = 20_000;
const digestSeconds = 2;
const clients = 100;

const callers = 64;
const callsMs = 2_000;

/** The port for clients of the overlay is the next one. */
const port = 6_666;

const overlay = {
  member_name: "bench-node",
  port,
  symmetric_key: "bench",
  multicast: { ip: "239.255.77.1", local_iface_address: "127.0.0.1" },
};

const programs: Readonly<Record<string, readonly string[]>> = {
  "Deno": [Deno.execPath(), "run", "--allow-net"],
  "Node 26": [whereIs("node26") ?? ""],
  "Bun": [whereIs("bun") ?? ""],
};

const units = {
  "start-up": "ms",
  "memory, idle": "MB",
  "processor, idle": "%",
  "digests": "/s",
  "calls": "/s",
} as const;

type Measure = keyof typeof units;

/** Returns no rows without `ip`. */
export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  await using bundles = await bundle(["tests/support/beam/driver.ts"]);
  const driver = `${bundles.folder}/tests/support/beam/driver.js`;
  const measured = new Map<string, number[]>();
  const note = (measure: Measure, runtime: string, value: number) => {
    const key = `${measure}, ${runtime}`;
    measured.set(key, [...measured.get(key) ?? [], value]);
  };
  for (let round = 0; round < rounds; round++) {
    await using stack = new AsyncDisposableStack();
    const nodes: Running[] = [];
    for (const [runtime, program] of Object.entries(programs)) {
      if (program[0] === "") continue;
      const host = stack.use(await loneHost());
      const command = [...program, driver];
      const node = stack.use(
        await RookeryNode.start(host, {
          command,
          overlays: { bench: overlay },
        }),
      );
      note("start-up", runtime, processorMs(node.process));
      nodes.push({ runtime, host, command, node });
    }
    await sleep(settlingMs);
    const before = nodes.map(({ node }) => processorMs(node.process));
    await sleep(idleMs);
    for (const [at, { runtime, node }] of nodes.entries()) {
      const usedMs = processorMs(node.process) - before[at]!;
      note("processor, idle", runtime, 100 * usedMs / idleMs);
      note("memory, idle", runtime, residentMb(node.process));
    }
    for (const node of nodes) {
      note("digests", node.runtime, await digests(node));
    }
    for (const node of nodes) note("calls", node.runtime, await calls(node));
  }
  return Object.entries(units).flatMap(([measure, unit]) =>
    [...measured].filter(([name]) => name.startsWith(measure))
      .map(([name, values]) => ({ name, value: median(values), unit }))
  );
}

interface Running {
  readonly runtime: string;
  readonly host: Host;
  readonly command: readonly string[];
  readonly node: RookeryNode;
}

/** Digests of clients that the node answers in a second of its processor time. */
async function digests({ host, node }: Running): Promise<number> {
  const beforeMs = processorMs(node.process);
  await using sender = host.spawn([
    ...deno("--allow-ffi", "digest_sender.ts"),
    ...[port + 1, clients, digestsPerSecond, digestSeconds].map(String),
  ]);
  const sent = await sender.waitFor(/^sent/, 60_000);
  const answered = Number(/acked (\d+)/.exec(sent)![1]);
  return answered / (processorMs(node.process) - beforeMs) * 1_000;
}

/** Calls between two nodes on the same runtime, in a second in which both compute. */
async function calls({ host, command, node }: Running): Promise<number> {
  await using callee = await RookeryNode.start(host, { name: "b", command });
  await callee.run(({ node, actors }) =>
    void node.spawn("doubler", actors.doubler)
  );
  await node.run(({ node }, to) => node.connect(to), callee.node);
  const call = () => node.run(callDoubler, callers, callsMs);
  // The runtime still compiles the code.
  await call();
  const spentMs = () => processorMs(node.process) + processorMs(callee.process);
  const beforeMs = spentMs();
  const perSecond = await call();
  const bothMs = (spentMs() - beforeMs) / 2;
  return perSecond * callsMs / bothMs;
}

if (import.meta.main) console.log(table(await run()));

/** Returns the calls per second. Runs in the process of the calling node. */
async function callDoubler(
  { node, callRate }: Scope,
  callers: number,
  forMs: number,
): Promise<number> {
  const actor = node.actor("doubler");
  const call = async (n: number) => {
    const answer = await actor.ask({ type: "double", n });
    if (answer !== n * 2) throw new Error(`${answer} is not 2 * ${n}`);
  };
  return await callRate(call, callers, forMs);
}
