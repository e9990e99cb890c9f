/**
 * Compares the CPU time of a remote call or send, in both processes together, between checkouts:
 *
 *     deno run -A tests/bench/call_cpu.ts . ../other-checkout
 *
 * Each checkout runs with its default settings and only a cookie. Rounds alternate. The results are the medians of the
 * times, and of each round's ratio to the last checkout. `LOAD=sends` selects the loads whose names contain that word.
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

interface Load {
  readonly name: string;
  readonly callers: number;
  readonly bytes: number;
  readonly events: number;
  /** How many events a caller sends before each call. */
  readonly sends?: number;
}

interface Sample {
  readonly us: number;
  readonly callerUs: number;
}

const loads: readonly Load[] = [
  { name: "64 callers, 50 bytes", callers: 64, bytes: 50, events: 64_000 },
  { name: "4 callers, 100 kB", callers: 4, bytes: 100_000, events: 600 },
  { name: "1 caller, 50 bytes", callers: 1, bytes: 50, events: 4_000 },
  {
    name: "sends of 50 bytes",
    callers: 1,
    bytes: 50,
    events: 100_000,
    sends: 999,
  },
];

const warmUps = 4, rounds = 15;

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
  for (const { name, events } of loads) {
    if (!name.includes(process.env.LOAD ?? "")) continue;
    const samples = checkouts.map((): Sample[] => []);
    for (let round = -warmUps; round < rounds; round++) {
      for (const [at, [host, caller]] of pairs.entries()) {
        const callerUs = await spentUs(caller, name) / events;
        const us = callerUs + await spentUs(host, "") / events;
        if (round >= 0) samples[at]!.push({ us, callerUs });
      }
    }
    for (const [at, own] of samples.entries()) {
      const us = median(own.map(({ us }) => us));
      const callerUs = median(own.map(({ callerUs }) => callerUs));
      const ratio = median(own.map(({ us }, n) => us / samples.at(-1)![n]!.us));
      console.log(
        `${name}: ${us} µs (${ratio}), ${callerUs} µs of it in the caller, in ${
          checkouts[at]
        }`,
      );
    }
  }
}

function median(values: readonly number[]): string {
  return values.toSorted((a, b) => a - b)[values.length >> 1]!.toFixed(2);
}

/** For each line of input, runs the load with that name, if any, and prints the processor time since the line before. */
async function runNode(
  [checkout, name, epmdPort]: readonly string[],
): Promise<void> {
  const { startNode }: typeof import("../../mod.ts") = await import(
    pathToFileURL(`${checkout}/mod.ts`).href
  );
  type Echo =
    | { type: "echo"; text: string; reply: Reply<string> }
    | { type: "note"; text: string };
  const echo = fromCallback<Echo>(({ receive }) =>
    receive((event) => event.type === "echo" && event.reply(event.text))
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
      const { callers, events, sends = 0 } = load;
      await Promise.all(Array.from({ length: callers }, async () => {
        for (let n = 0; n < events / callers; n += sends + 1) {
          for (let k = 0; k < sends; k++) host.send({ type: "note", text });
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
