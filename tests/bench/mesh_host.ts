/**
 * One host of `mesh_bench.ts`. Takes its address and a number of nodes, and prints a report five times a second.
 *
 * @module
 */
import { startNode } from "../../mod.ts";

export interface HostReport {
  /** Connections of the node that has the fewest. */
  readonly connectedMin: number;
  /** Failed attempts to connect. */
  readonly failed: number;
  /** Lost connections. */
  readonly lost: number;
}

const [address, count] = Deno.args;
let failed = 0, lost = 0;
const connected = Array<number>(Number(count)).fill(0);
await Promise.all(connected.map((_, index) =>
  startNode(
    {
      name: `n${index}@${address}`,
      topologies: { gossip: { secret: "s".repeat(32) } },
      distribution: { cookie: "c".repeat(32) },
    },
    undefined,
    ({ type }) => {
      if (type === "connect_node_error") failed++;
      if (type === "node_up") connected[index]!++;
      if (type === "node_down") connected[index]!--, lost++;
    },
  )
));
setInterval(() => {
  const connectedMin = Math.min(...connected);
  const report: HostReport = { connectedMin, failed, lost };
  console.log(JSON.stringify(report));
}, 200);
