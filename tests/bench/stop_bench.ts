/**
 * How long a connected node takes to end after Ctrl+C. Needs `ip` and root.
 *
 * @module
 */
import { needs } from "../support/needs.ts";
import { loneHost } from "../support/netns.ts";
import { NodeProcess } from "../support/node_process.ts";
import { median, type Row } from "./table.ts";

export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  await using host = await loneHost();
  const start = (name: string): NodeProcess =>
    NodeProcess.start(host, [
      "--name",
      `${name}@127.0.0.1`,
      "--cookie",
      "monster",
    ]);
  await using _other = start("other");
  const times: number[] = [];
  for (let round = 0; round < 5; round++) {
    await using node = start(`node${round}`);
    await node.waitFor("node_up");
    const beganMs = performance.now();
    await node.interrupt();
    times.push(performance.now() - beganMs);
  }
  return [{ name: "end after Ctrl+C", value: median(times), unit: "ms" }];
}
