/**
 * What a node costs while nothing happens: the start of its process, its memory, and its processor time.
 *
 * Processor time, because the machine may be busy. Needs Linux and `ip`.
 *
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import { needs } from "../support/needs.ts";
import { loneHost, type RunningProcess } from "../support/netns.ts";
import { deno, median, type Row, table } from "./table.ts";
import { processorMs, residentMb } from "./usage.ts";

const rounds = 3;

/** Time until the idle phase, in ms. Deno collects the garbage of the start after 30 to 40 s. */
const settlingMs = 50_000;

/** Duration of the idle phase, in ms. */
const idleMs = 30_000;

const overlay = JSON.stringify({
  member_name: "office-member",
  port: 6666,
  symmetric_key: "correct horse battery staple",
  secret: "hush-a-bye",
  multicast: { ip: "239.1.2.3" },
});

const idleNode = deno("--allow-read", "idle_node.ts");

const programs: Readonly<Record<string, readonly string[]>> = {
  "an empty program": idleNode,
  "a program with startNode()": [...idleNode, "../../mod.ts"],
  "the same with the npm package": [...idleNode, "../../dist/npm/index.js"],
  "main.ts": deno("../../main.ts"),
  "main.ts with a cookie and an overlay": [
    ...deno("../../main.ts"),
    ...[
      "--cookie",
      "the cookie of this bench",
      "--overlay",
      `office=${overlay}`,
    ],
  ],
};

interface Cost {
  readonly startMs: number;
  readonly memoryMb: number;
  readonly idlePercent: number;
}

/** Returns no rows without `ip`. */
export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  const args = ["task", "--quiet", "npm"];
  const built = await new Deno.Command(Deno.execPath(), { args }).output();
  if (!built.success) throw new Error(new TextDecoder().decode(built.stderr));
  const costs = new Map<string, Cost[]>();
  for (let round = 0; round < rounds; round++) {
    await using stack = new AsyncDisposableStack();
    const measuring = new Map<string, Promise<Cost>>();
    // They start one after the other, and idle together.
    for (const [name, command] of Object.entries(programs)) {
      const program = stack.use(stack.use(await loneHost()).spawn(command));
      await program.waitFor(/./);
      measuring.set(name, costOf(program));
    }
    for (const [name, cost] of measuring) {
      costs.set(name, [...costs.get(name) ?? [], await cost]);
    }
  }
  return [...costs].flatMap(([name, all]) => {
    const of = (key: keyof Cost) => median(all.map((cost) => cost[key]));
    return [
      { name: `${name}: start`, value: of("startMs"), unit: "ms" },
      { name: `${name}: memory`, value: of("memoryMb"), unit: "MB" },
      { name: `${name}: idle`, value: of("idlePercent"), unit: "%" },
    ];
  });
}

async function costOf(program: RunningProcess): Promise<Cost> {
  const startMs = processorMs(program);
  await sleep(settlingMs);
  const memoryMb = residentMb(program);
  const beforeMs = processorMs(program);
  await sleep(idleMs);
  const usedMs = processorMs(program) - beforeMs;
  return { startMs, memoryMb, idlePercent: 100 * usedMs / idleMs };
}

if (import.meta.main) console.log(table(await run()));
