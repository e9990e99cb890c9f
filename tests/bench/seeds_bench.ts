/**
 * The traffic of a simulated node in an idle overlay, with `seeds` and with multicast. Bytes are UDP payload.
 *
 * `NODES=200` measures the largest size that overlays are meant for, which takes about 20 minutes.
 *
 * @module
 */
import { Cloud, scaleUp } from "../overlays/cloud.ts";
import { type Row, selected } from "./table.ts";

/** With `seeds`, two nodes may be silent to each other for 45 s. With multicast, all rounds are alike. */
const kinds = {
  seeds: { overlay: {}, settleMs: 20_000, seconds: 60 },
  multicast: { overlay: { seeds: undefined }, settleMs: 6_000, seconds: 10 },
};

export async function run(): Promise<readonly Row[]> {
  const rows: Row[] = [];
  for (const count of selected("NODES", ["5", "50", "200"], ["5", "50"])) {
    rows.push(...await idleTraffic(Number(count), "seeds"));
    rows.push(...await idleTraffic(Number(count), "multicast"));
  }
  return rows;
}

async function idleTraffic(
  count: number,
  kind: keyof typeof kinds,
): Promise<readonly Row[]> {
  const cloud = new Cloud(), { overlay, settleMs, seconds } = kinds[kind];
  const sends = { packets: 0, bytes: 0 }, receives = { ...sends };
  await scaleUp(cloud, count, overlay);
  await cloud.wait(settleMs);
  cloud.sim.network.watch(({ what, bytes }) => {
    if (what !== "sent" && what !== "delivered") return;
    const sums = what === "sent" ? sends : receives;
    sums.packets++;
    sums.bytes += bytes.length;
  });
  await cloud.wait(seconds * 1_000);
  return Object.entries({ sends, receives }).flatMap(([verb, sums]) =>
    Object.entries(sums).map(([unit, sum]) => ({
      name: `one of ${count} idle nodes with ${kind} ${verb}`,
      value: sum / count / seconds,
      unit: `${unit}/s`,
    }))
  );
}
