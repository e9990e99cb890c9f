/**
 * What a simulated node sends in an idle overlay with `seeds`. Bytes are UDP payload.
 *
 * @module
 */
import { Cloud, scaleUp } from "../overlays/cloud.ts";
import type { Row } from "./table.ts";

const settleMs = 20_000, seconds = 60;

export async function run(): Promise<readonly Row[]> {
  return [...await idleTraffic(5), ...await idleTraffic(50)];
}

async function idleTraffic(count: number): Promise<readonly Row[]> {
  const cloud = new Cloud(), sent = { packets: 0, bytes: 0 };
  await scaleUp(cloud, count);
  await cloud.wait(settleMs);
  cloud.sim.network.watch(({ what, bytes }) => {
    if (what !== "sent") return;
    sent.packets++;
    sent.bytes += bytes.length;
  });
  await cloud.wait(seconds * 1_000);
  return Object.entries(sent).map(([unit, sum]) => ({
    name: `one of ${count} idle nodes with seeds sends`,
    value: sum / count / seconds,
    unit: `${unit}/s`,
  }));
}
