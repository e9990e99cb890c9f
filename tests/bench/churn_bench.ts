/**
 * Whether a node stays the same size while actors, crashes, clients and peers come and go. It fails if the heap, the timers
 * or the descriptors grow by more than 10 % in ten times as many cycles. `CYCLES` sets the first count. Needs Linux and `ip`.
 *
 * @module
 */
import assert from "node:assert/strict";
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { deno, type Row, table } from "./table.ts";

const units = { heap: "MB", timers: "timers", descriptors: "descriptors" };

/** Returns no rows without `ip`. */
export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  const cycles = Number(Deno.env.get("CYCLES") ?? 60);
  await using host = await loneHost();
  const script = deno("churn_node.ts").at(-1)!;
  const printed = await host.run([
    Deno.execPath(),
    "run",
    "-A",
    script,
    `${cycles}`,
  ]);
  const [early, late] = JSON.parse(printed);
  return Object.entries(units).flatMap(([key, unit]) => {
    assert(late[key] <= 1.1 * early[key], `Growth of ${key}: ${printed}`);
    return [
      { name: `${key} after ${cycles} cycles`, value: early[key], unit },
      { name: `${key} after ${10 * cycles} cycles`, value: late[key], unit },
    ];
  });
}

if (import.meta.main) console.log(table(await run()));
