/**
 * How full a publisher's link may be, so that one subscriber's pause doesn't delay the others for good. A simulated node
 * multicasts events of 1 kB over 1 Mbit/s to three subscribers, one of which pauses for 3 s.
 *
 * `RATES` lists the events a second, and `DURATION` (60) sets for how many seconds they continue after the pause. The nodes' warnings go to
 * standard error, with their time.
 *
 * @module
 */
import { startNode } from "../../mod.ts";
import type { World } from "../../src/ports/world.ts";
import { symmetric_key } from "../overlays/cloud.ts";
import { count, picture, Town, town } from "../overlays/town.ts";
import type { Row } from "./table.ts";

const megabits = 1, pauseMs = 3_000, calmSeconds = 2;

/** Ethernet, IP and UDP. */
const headerBytes = 42;

export async function run(): Promise<readonly Row[]> {
  const rates = Deno.env.get("RATES") ?? "29,33,39,52";
  const seconds = Number(Deno.env.get("DURATION") ?? 60);
  const rows: Row[] = [];
  for (const rate of rates.split(",")) {
    rows.push(...await measure(Number(rate), seconds));
  }
  return rows;
}

async function measure(rate: number, seconds: number): Promise<Row[]> {
  const it = new Town(), busy = { eachMs: 0, untilMs: 0 }, beganAtMs = it.now();
  const start = (role: string, host: World) => {
    const settings = { topologies: {}, overlays: { town: { symmetric_key } } };
    const warn = (line: string) =>
      console.error(`${Math.round(it.now() - beganAtMs)} ms, ${role}: ${line}`);
    return it.sim.settle(startNode(settings, { ...host, warn }));
  };
  const link = it.narrowed(it.host(1), 100, megabits);
  const publisher = town.via(await start("publisher", link));
  let delayMs = NaN, bytesSent = 0;
  count(await start("paused", it.slowed(it.host(2), busy)), "picture");
  for (const host of [3, 4]) {
    town.via(await start("healthy", it.host(host)))
      .on("picture", ({ n }) => void (delayMs = it.now() - n!));
  }
  await it.wait(2_500);
  async function publish(seconds: number) {
    for (let n = 0; n < rate * seconds; n++) {
      publisher.publish(picture(950, Math.round(it.now())));
      it.sim.advance(1_000 / rate);
      await it.wait(0);
    }
  }
  it.sim.network.watch(({ what, from, bytes }) => {
    if (what !== "sent" || from.address !== "10.0.0.1") return;
    bytesSent += bytes.length + headerBytes;
  });
  await publish(calmSeconds);
  const percent = 100 * 8 * bytesSent / calmSeconds / (megabits * 1e6);
  busy.untilMs = it.now() + pauseMs;
  await publish(seconds);
  const name = `${rate} events a second`;
  return [
    { name: `${name}: link used before the pause`, value: percent, unit: "%" },
    { name: `${name}: the others' last delay`, value: delayMs, unit: "ms" },
  ];
}
