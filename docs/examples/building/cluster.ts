import process from "node:process";
import { setTimeout } from "node:timers";
import { type ByKey, startNode } from "rookery";
import type { alarm, Kind, Reading, room } from "./shared/machines.ts";
import { type board, device, type journal, outbox } from "./machines.ts";

export interface Actors {
  room: ByKey<typeof room>;
  alarm: ByKey<typeof alarm>;
  journal: ByKey<typeof journal, unknown, { all: Reading }>;
  board: ByKey<typeof board>;
  devices: ReturnType<typeof device>;
  [name: `device:${string}`]: ReturnType<typeof device>;
  [type: `outbox:${string}`]: ByKey<typeof outbox>;
}

const { SECRET, NETWORK = "all" } = process.env;
if (!SECRET) throw new Error("Set SECRET to the same random text on all boxes");

export const name = process.argv[2] ?? "hub";
export const node = await startNode<Actors>({
  name,
  topologies: { lan: { secret: SECRET, multicast_if: NETWORK } },
  distribution: { cookie: SECRET },
  durable: { store: `${name}.db` },
});

export async function stopOnSignal(first = () => {}) {
  await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
  first();
  await node.stop();
  setTimeout(() => process.exit(), 5_000).unref();
}

/** Makes this process the device with its name, such as "hall-door". Returns the function that reports a value. */
export function startDevice(drive: (value: number) => number) {
  node.spawn(`device:${name}`, device(drive), { groups: ["devices"] });
  node.host(`outbox:${name}`, outbox);
  stopOnSignal();
  const [room, type] = name.split("-") as [string, Kind];
  return (value: number) => {
    const reading = { type, device: name, room, value };
    node.actor(`device:${name}`).send({ type: "read", reading });
    node.actor(`outbox:${name}`, "main").send(reading);
  };
}
