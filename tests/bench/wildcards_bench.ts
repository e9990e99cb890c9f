/**
 * CPU time for publishing 1,000 types to 50 listeners, each with a pattern or with its 20 types. The network is
 * simulated, so no system call hides a difference.
 *
 * @module
 */
import assert from "node:assert/strict";
import process from "node:process";
import { defineOverlay, startNode } from "rookery";
import { simulation } from "rookery/sim";
import { multicast } from "../overlays/worlds.ts";
import { median, type Row } from "./table.ts";

const bus = defineOverlay("bus");
const rooms = Array.from({ length: 50 }, (_, n) => `house.room${n}`);
const typesOf = (room: string) =>
  Array.from({ length: 20 }, (_, n) => `${room}.sensor${n}`);
const types = rooms.flatMap(typesOf);
const rounds = 41, warmUpRounds = 6, bursts = 5;

export async function run(): Promise<readonly Row[]> {
  const listed = await prepare(typesOf);
  const matched = await prepare((room) => [`${room}.*`]);
  const pairs: (readonly [Sample, Sample])[] = [];
  for (let round = -warmUpRounds; round < rounds; round++) {
    const pair = [await listed(), await matched()] as const;
    if (round >= 0) pairs.push(pair);
  }
  return (["publish", "publish and deliver"] as const).flatMap((part) => [{
    name: `wildcards, ${part}`,
    value: median(pairs.map(([, own]) => own[part])),
    unit: "µs",
  }, {
    name: `wildcards, ${part}: share of listed types`,
    value: median(pairs.map(([base, own]) => 100 * own[part] / base[part])),
    unit: "%",
  }]);
}

/** CPU time for each event, in µs. */
type Sample = Record<"publish" | "publish and deliver", number>;

function cpuUs(): number {
  const { user, system } = process.cpuUsage();
  return user + system;
}

async function prepare(listOf: (room: string) => string[]) {
  const sim = simulation({ seed: 1 });
  const settings = { topologies: {}, overlays: { bus: multicast() } };
  const start = async (ip: string) =>
    bus.via(await sim.settle(startNode(settings, sim.host(ip))));
  const from = await start("10.0.0.1"), to = await start("10.0.0.2");
  let got = 0;
  for (const room of rooms) to.on(listOf(room), () => got++);
  await sim.advanceAsync(30_000);
  return async (): Promise<Sample> => {
    const startUs = cpuUs();
    let publishUs = 0;
    got = 0;
    for (let n = 0; n < bursts; n++) {
      const beforeUs = cpuUs();
      for (const type of types) from.publish({ type, n });
      publishUs += cpuUs() - beforeUs;
      await sim.advanceAsync(100);
    }
    assert.equal(got, bursts * types.length);
    return {
      publish: publishUs / got,
      "publish and deliver": (cpuUs() - startUs) / got,
    };
  };
}
