/**
 * Compares a call to a keyed actor with one to a named actor, and with one to an entity of Effect Cluster. Each system has
 * two processes on Node 26, 100 actors and 64 callers, and every answer is checked. Then measures the memory of an idle
 * key, on all nodes of a cluster together.
 *
 * "A times B, by processor time" is the time that B needs for a call, divided by that of A.
 * Effect is installed from npm into a temporary folder.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { cp } from "node:fs/promises";
import { bundle } from "../runtimes/bundle.ts";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import { root } from "./released.ts";
import { compare, type Contender, forMs } from "./rounds.ts";
import type { Row } from "./table.ts";

const callers = 64;
const calledKeys = 100;
const idleKeys = 20_000;

const driver = "tests/support/beam/driver";

/** Starts a node that is connected to all earlier ones. */
type Start = (name: string) => Promise<RookeryNode>;

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "node26", "npm")) return [];
  await using bundles = await bundle([`${driver}.ts`]);
  const command = ["node26", "--expose-gc", `${bundles.folder}/${driver}.js`];
  return [...await calls(command), ...await memory(command)];
}

async function calls(command: readonly string[]): Promise<readonly Row[]> {
  await using host = await loneHost();
  await using stack = new AsyncDisposableStack();
  const start = starter(host, stack, command);
  const [caller, callee] = [await start("caller"), await start("callee")];
  await callee.run(({ node, actors }, keys) => {
    node.host("doubler", actors.doublerMachine, { store: false });
    for (let key = 0; key < keys; key++) {
      node.spawn(`k${key}`, actors.doublerMachine);
    }
  }, calledKeys);
  const own = (kind: string, name = kind): Contender => ({
    name,
    processes: [caller.process, callee.process],
    rate: () => caller.run(callActors, kind, calledKeys, callers, forMs),
  });
  // In rounds of all three, only one of ours would follow the pause in which Effect runs.
  const beside = own("keyed", "keyed, beside Effect");
  return [
    ...await compare([own("keyed"), own("named")], [["named", "keyed"]]),
    ...await compare(
      [beside, await effect(host, stack)],
      [[beside.name, "Effect Cluster"]],
    ),
  ];
}

/** Returns the calls per second. Runs in the process of the calling node. */
async function callActors(
  { node, callRate }: Scope,
  kind: string,
  keys: number,
  callers: number,
  forMs: number,
): Promise<number> {
  const actors = Array.from(
    { length: keys },
    (_, key) =>
      kind === "keyed"
        ? node.actor("doubler", `k${key}`)
        : node.actor(`k${key}`),
  );
  return await callRate(
    async (n: number) => {
      const answer = await actors[n % keys]!.ask({ type: "double", n });
      if (answer !== n * 2) throw new Error(`${answer} is not 2 * ${n}`);
    },
    callers,
    forMs,
  );
}

async function effect(
  host: Host,
  stack: AsyncDisposableStack,
): Promise<Contender> {
  const folder = await Deno.makeTempDir({ prefix: "rookery-effect-" });
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  await cp(`${root}tests/bench/peers/effect`, folder, { recursive: true });
  await cp(`${root}tests/support/call_rate.mjs`, `${folder}/call_rate.mjs`);
  const args = ["install", "--silent", "--ignore-scripts", "--omit=peer"];
  execFileSync("npm", args, { cwd: folder, stdio: "inherit" });
  const start = async (...args: readonly string[]) => {
    const command = ["node26", `${folder}/node.js`, ...args];
    const process = stack.use(host.spawn(command, { input: true }));
    await process.waitFor(/^ready$/);
    return process;
  };
  const callee = await start("callee");
  const caller = await start("caller", String(calledKeys));
  return {
    name: "Effect Cluster",
    processes: [caller, callee],
    async rate() {
      await caller.writeLine(JSON.stringify([callers, forMs]));
      return Number(await caller.waitFor(/^[\d.]+$/));
    },
  };
}

/** Three hosts and a caller. The first keys aren't counted, since their nodes still compile code. */
async function memory(command: readonly string[]): Promise<readonly Row[]> {
  await using host = await loneHost();
  await using stack = new AsyncDisposableStack();
  const start = starter(host, stack, command);
  const nodes: RookeryNode[] = [];
  for (const name of ["a", "b", "c"]) nodes.push(await start(name));
  for (const node of nodes) {
    await node.run(({ node, actors }) =>
      node.host("doubler", actors.doublerMachine, { store: false })
    );
  }
  const caller = await start("caller");
  const batch = 2_000;
  const bytesAfter = async (from: number, to: number): Promise<number> => {
    for (let key = from; key < to; key += batch) {
      await caller.run(startKeys, key, key + batch);
    }
    const used = [...nodes, caller].map((node) => node.run(usedBytes));
    return (await Promise.all(used)).reduce((sum, bytes) => sum + bytes);
  };
  const before = await bytesAfter(0, batch);
  const after = await bytesAfter(batch, batch + idleKeys);
  const value = (after - before) / idleKeys / 1_000;
  return [{ name: "an idle key, heap of all nodes", value, unit: "kB" }];
}

async function startKeys(
  { node }: Scope,
  from: number,
  to: number,
): Promise<void> {
  let key = from;
  await Promise.all(Array.from({ length: 64 }, async () => {
    while (key < to) {
      await node.actor("doubler", `k${key++}`).ask({ type: "double", n: 1 });
    }
  }));
}

function usedBytes(): number {
  const { gc, process } = globalThis as unknown as {
    gc(): void;
    process: NodeJS.Process;
  };
  gc();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function starter(
  host: Host,
  stack: AsyncDisposableStack,
  command: readonly string[],
): Start {
  const connect: string[] = [];
  return async (name) => {
    const options = { name, command, distribution: { connect } };
    const node = stack.use(await RookeryNode.start(host, options));
    connect.push(node.node);
    return node;
  };
}
