/**
 * How long large saved states block a node, and whether it copes with a crowd of first calls. Real processes with default
 * settings share a PostgreSQL.
 *
 * A stall is the most CPU time that a main thread has used between two ticks of a 1 ms interval, so other programs on the
 * machine hardly change it. A lost edit or a failed call fails the benchmark. The crowd gets a longer time limit, so that
 * a busy machine yields a figure too: it must stay below the default of 10 s.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Scope } from "../support/beam/driver.ts";
import { RookeryNode } from "../support/beam/rookery_node.ts";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { PostgresServer } from "../support/postgres.ts";
import type { Row } from "./table.ts";

const boards = 200, counters = 20_000;

const driver = new URL("../support/beam/driver.ts", import.meta.url);
const command = [Deno.execPath(), "run", "-A", fileURLToPath(driver)];

export async function run(): Promise<readonly Row[]> {
  if (needs("ip", "postgres")) return [];
  await using database = await PostgresServer.start();
  await using host = await loneHost();
  await using stack = new AsyncDisposableStack();
  const store = await database.newSchema(database.folder), rows: Row[] = [];
  async function start(
    name: string,
    ...connect: string[]
  ): Promise<RookeryNode> {
    const options = {
      name,
      command,
      durable: { store },
      distribution: { connect },
    };
    const node = stack.use(await RookeryNode.start(host, options));
    await node.run(hostTypes);
    return node;
  }
  async function noteStall(
    name: string,
    ...nodes: RookeryNode[]
  ): Promise<void> {
    const stalls = await Promise.all(
      nodes.map((node) => node.run(takeStallMs)),
    );
    rows.push({
      name: `${boards} boards of 1 MB, longest stall: ${name}`,
      unit: "ms",
      value: Math.max(...stalls),
    });
    const events = nodes.flatMap(({ events }) => events);
    assert.deepEqual(
      events.filter(({ type }) => `${type}`.endsWith("_lost")),
      [],
    );
  }
  const stop = (node: RookeryNode) => node.run(({ node }) => node.stop());

  const first = await start("first");
  await first.run(addToAll, "board", boards, 1, 120_000);
  await noteStall("first calls", first);
  const second = await start("second", first.node);
  await sleep(10_000);
  await noteStall("join", first, second);
  await stop(first);
  await noteStall("stop", first, second);
  await second.run(addToAll, "board", boards, 2, 120_000);
  await stop(second);
  await noteStall("last stop", second);
  const third = await start("third");
  await third.run(addToAll, "board", boards, 3, 120_000);
  await noteStall("cold start", third);
  await stop(third);

  for (const [at, kind] of ["new", "saved"].entries()) {
    const node = await start(kind);
    const value = await node.run(addToAll, "counter", counters, at + 1, 60_000);
    rows.push({
      name: `${counters} simultaneous first calls to ${kind} keys`,
      unit: "ms",
      value,
    });
    await stop(node);
  }
  return rows;
}

/** Hosts boards and counters, and begins to watch for stalls. Like the functions below, it runs in the node's process. */
async function hostTypes({ node, shared }: Scope): Promise<void> {
  const { assign, createMachine } = await import("xstate");
  for (const [type, length] of [["board", 10_000], ["counter", 0]] as const) {
    const shape = (_: unknown, id: number) => ({
      id,
      x: id % 997,
      y: id % 613,
      text: `${id}`.padEnd(62, " note"),
    });
    const machine = createMachine({
      types: { context: {} as { n: number; shapes: object[] } },
      context: () => ({ n: 0, shapes: Array.from({ length }, shape) }),
      on: {
        add: {
          actions: [
            assign({ n: ({ context }) => context.n + 1 }),
            ({ context, event }) => event.reply(context.n),
          ],
        },
      },
    });
    node.host(type, machine, { store: { everyMs: 1_000 } });
  }
  const usedMs = () =>
    parseInt(Deno.readTextFileSync("/proc/thread-self/schedstat")) / 1e6;
  let lastMs = usedMs();
  setInterval(() => {
    const nowMs = usedMs(), most = Number(shared.get("stallMs") ?? 0);
    shared.set("stallMs", Math.max(most, nowMs - lastMs));
    lastMs = nowMs;
  }, 1);
  for (let left = 1_000; left > 0 && !node.health().isReady; left--) {
    await new Promise((end) => setTimeout(end, 20));
  }
}

async function takeStallMs({ shared }: Scope): Promise<number> {
  await new Promise((end) => setTimeout(end, 10));
  const stallMs = Number(shared.get("stallMs"));
  shared.delete("stallMs");
  return stallMs;
}

/** Calls all keys at once. Returns the time until the last answer, in ms. */
async function addToAll(
  { node }: Scope,
  type: string,
  length: number,
  expected: number,
  timeoutMs: number,
): Promise<number> {
  const sinceMs = performance.now();
  await Promise.all(Array.from({ length }, async (_, key) => {
    const n = await node.actor(type, `${key}`).ask(
      { type: "add" },
      { timeoutMs },
    );
    if (n !== expected) throw new Error(`${type}/${key} has counted ${n}`);
  }));
  return performance.now() - sinceMs;
}
