/**
 * Compares the processor time of a remote call, in both processes together, between checkouts:
 *
 *     deno run -A tests/bench/call_cpu.ts . ../other-checkout
 *
 * Each checkout runs with its default settings and only a cookie. Rounds alternate, and the results are medians.
 *
 * @module
 */
import { resolve } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath, pathToFileURL } from "node:url";
import { fromCallback } from "xstate";
import type { Reply } from "../../mod.ts";
import { freePort } from "../support/free_port.ts";
import { RunningProcess } from "../support/netns_process.ts";

const loads = [
  { name: "64 callers, 50 bytes", callers: 64, bytes: 50, calls: 200_000 },
  {
    name: "4 callers, 100 kB each way",
    callers: 4,
    bytes: 100_000,
    calls: 4_000,
  },
] as const;

const rounds = 7;

if (process.argv[2] === "--node") await runNode(process.argv.slice(3));
else await compare(process.argv.slice(2).map((path) => resolve(path)));

async function compare(checkouts: readonly string[]): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const pairs: (readonly [RunningProcess, RunningProcess])[] = [];
  for (const checkout of checkouts) {
    const epmdPort = `${freePort()}`;
    const start = async (name: string): Promise<RunningProcess> => {
      const node = stack.use(
        new RunningProcess([
          ...[Deno.execPath(), "run", "-A", "--no-check", "--no-lock"],
          ...[
            "--config",
            `${checkout}/deno.json`,
            fileURLToPath(import.meta.url),
          ],
          ...["--node", checkout, name, epmdPort],
        ], { input: true }),
      );
      await node.waitFor(/^ready$/);
      return node;
    };
    pairs.push([await start("host"), await start("caller")]);
  }
  const spentUs = async (
    node: RunningProcess,
    load: string,
  ): Promise<number> => {
    await node.writeLine(load);
    return Number(await node.waitFor(/^\d+$/));
  };
  for (const { name, calls } of loads) {
    const samples = checkouts.map((): number[] => []);
    // The first round warms up.
    for (let round = 0; round <= rounds; round++) {
      for (const [at, [host, caller]] of pairs.entries()) {
        const us = await spentUs(caller, name) + await spentUs(host, "");
        if (round > 0) samples[at]!.push(us / calls);
      }
    }
    const medians = samples.map((it) => it.sort((a, b) => a - b)[rounds >> 1]!);
    for (const [at, us] of medians.entries()) {
      const ratio = (us / medians.at(-1)!).toFixed(2);
      console.log(
        `${name}: ${us.toFixed(1)} µs (${ratio}) in ${checkouts[at]}`,
      );
    }
  }
}

/** For each line of input, runs the load with that name, if any, and prints the processor time since the line before. */
async function runNode(
  [checkout, name, epmdPort]: readonly string[],
): Promise<void> {
  const { startNode }: typeof import("../../mod.ts") = await import(
    pathToFileURL(`${checkout}/mod.ts`).href
  );
  type Echo = { type: "echo"; text: string; reply: Reply<string> };
  const echo = fromCallback<Echo>(({ receive }) =>
    receive(({ text, reply }) => reply(text))
  );
  await using node = await startNode<
    { host: typeof echo; caller: typeof echo }
  >({
    name: `${name}@127.0.0.1`,
    topologies: {},
    distribution: {
      cookie: "the cookie of this bench",
      epmd_port: Number(epmdPort),
    },
  });
  if (name === "host") node.spawn("host", echo);
  else await node.connect("host@127.0.0.1");
  console.log("ready");
  let beforeUs = 0;
  for await (const line of createInterface({ input: process.stdin })) {
    const load = loads.find((it) => it.name === line);
    if (load) {
      const host = node.actor("host"), text = "x".repeat(load.bytes);
      await Promise.all(Array.from({ length: load.callers }, async () => {
        for (let n = 0; n < load.calls / load.callers; n++) {
          if (await host.ask({ type: "echo", text }) === text) continue;
          throw new Error("A call got a wrong answer");
        }
      }));
    }
    const { user, system } = process.cpuUsage();
    console.log(`${user + system - beforeUs}`);
    beforeUs = user + system;
  }
}
