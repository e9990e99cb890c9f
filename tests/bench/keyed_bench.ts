/**
 * The memory of an idle key, on all nodes of a cluster together, on Node 26. `calls_bench.ts` measures calls to keys.
 *
 * @module
 */
import { bundle } from "../runtimes/bundle.ts";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { type Host, loneHost } from "../support/netns.ts";
import type { Row } from "./table.ts";

const idleKeys = 20_000;

const driver = "tests/support/beam/driver";

/** Starts a node that is connected to all earlier ones. */
type Start = (name: string) => Promise<RookeryNode>;

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "node26")) return [];
  await using bundles = await bundle([`${driver}.ts`]);
  const command = ["node26", "--expose-gc", `${bundles.folder}/${driver}.js`];
  return await memory(command);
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
