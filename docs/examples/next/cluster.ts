import process from "node:process";
import { startNode } from "rookery";
import { inspectSystem } from "rookery/inspector";
import type { Actors } from "../counter/counter";

async function start() {
  const node = await startNode<Actors>({
    name: "web@127.0.0.1",
    topologies: {}, // no discovery on the network
    distribution: { cookie: process.env.COOKIE!, connect: ["host@127.0.0.1"] },
  });
  const token = crypto.randomUUID();
  console.log(`http://localhost:3000/inspector#token=${token}`);
  return { node, inspector: inspectSystem(node.root, { token }) };
}

// Next loads this module again after a change, but the process keeps its node.
const kept = globalThis as { cluster?: ReturnType<typeof start> };

export function cluster() {
  return kept.cluster ??= start();
}
