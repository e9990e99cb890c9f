import process from "node:process";
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { connectOverlay, type Node, startNode } from "rookery";
import {
  type Actors,
  bill,
  bus,
  outbox,
  screen,
  type TillName,
} from "./machines.ts";

export interface Site {
  readonly secret: string;
  /** An interface, a subnet or "all". */
  readonly network: string;
}

function settingsOf(name: string, { secret, network }: Site) {
  return {
    name,
    topologies: { lan: { secret, multicast_if: network } },
    distribution: { cookie: secret },
    durable: { store: `${name}.db` },
  };
}

export async function startKitchen(site: Site): Promise<Node<Actors>> {
  const multicast = { ip: "239.255.1.1", local_iface_address: site.network };
  const node = await startNode<Actors>({
    ...settingsOf("kitchen", site),
    overlays: { bus: { port: 6666, symmetric_key: site.secret, multicast } },
  });
  node.spawn("screen", screen);
  // A running printer rejoins within 2 s, and gets no earlier tickets.
  await setTimeout(3_000);
  node.host("bill", bill);
  return node;
}

/** Joins through the bridge of the kitchen's node, which may start later. */
export async function startPrinter({ secret }: Site) {
  const client = await connectOverlay({
    port: 6667,
    symmetric_key: secret,
    member_name: "printer", // tickets wait for this name after a kill
    answer_within: 0,
  });
  bus.via(client).on("ticket", ({ table, item }) => {
    console.log(`Printed ${item} for table ${table}`);
  });
  return client;
}

export async function startTill(name: TillName, site: Site) {
  const node = await startNode<Actors>(settingsOf(name, site));
  node.host(name, outbox);
  return node;
}

const usage = 'Type "order 4 tea", "bill 4" or "pay 4".';

/** Runs a waiter's commands until the input ends. */
export async function serveWaiter(node: Node<Actors>, till: TillName) {
  console.log(usage);
  for await (const line of createInterface({ input: process.stdin })) {
    console.log(await run(line).catch((error) => `Failed: ${error.message}`));
  }

  async function run(line: string): Promise<string> {
    const [command, table, ...words] = line.trim().split(/\s+/);
    const item = words.join(" ");
    if (!table) return usage;
    if (command === "order" && item) {
      await node.actor(till, table).ask({ type: "order", table, item });
      return `Ordered ${item} for table ${table}`;
    }
    if (command === "pay") {
      await node.actor(till, table).ask({ type: "pay", table });
      return `Table ${table} has paid`;
    }
    if (command !== "bill") return usage;
    const { context } = await node.actor("bill", table).snapshot();
    return `Bill of table ${table}: ${context.items.join(", ") || "empty"}`;
  }
}
