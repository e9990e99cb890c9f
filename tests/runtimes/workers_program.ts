/**
 * Three workers of `node:cluster`. Each prints a line once it has met the others, and its overlay client has had an event
 * from each. With the argument `fixed`, they only start, on the same fixed ports.
 *
 * @module
 */
import cluster from "node:cluster";
import process from "node:process";
import {
  connectOverlay,
  defineOverlay,
  type Node,
  startNode,
  waitForNodes,
} from "rookery";

const cookie = "32 random characters, not a word", symmetric_key = cookie;

async function meet(): Promise<Node> {
  const node = await startNode({
    distribution: { cookie },
    overlays: { town: { symmetric_key } },
  });
  await waitForNodes(node, 3, { timeoutMs: 60_000 });
  const town = defineOverlay<{ type: "hello"; from: string }>("town");
  const client = await connectOverlay({ overlay: "town", symmetric_key });
  const timer = setInterval(
    () => town.via(node).publish({ type: "hello", from: node.name }),
    100,
  );
  process.on("SIGINT", () => clearInterval(timer));
  const senders = new Set<string>();
  await new Promise<void>((resolve) =>
    town.via(client).on("hello", ({ from }) => {
      if (senders.add(from).size === 3) resolve();
    })
  );
  return node;
}

function share(): Promise<Node> {
  return startNode({
    topologies: {},
    distribution: { cookie, port: 9100 },
    http: { port: 8080, read_token: cookie },
    overlays: { town: { symmetric_key, ip: "127.0.0.1", port: 6666 } },
  });
}

if (cluster.isPrimary) {
  for (let n = 0; n < 3; n++) cluster.fork().on("exit", () => process.exit(1));
} else {
  const node = await (process.argv[2] === "fixed" ? share() : meet());
  console.log(`ready ${node.name}`);
  await new Promise((stop) => process.on("SIGINT", stop));
  await node.stop().then(() => process.exit());
}
