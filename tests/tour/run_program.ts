/**
 * Repeats a run of the tour's cluster, and prints its fingerprint. `tests/runtimes` compares it between runtimes.
 *
 * @module
 */
import process from "node:process";
import { Cluster } from "../../docs/tour/cluster.ts";

const steps = [
  { atMs: 4_000, what: "grind", to: "stone" },
  { atMs: 8_000, what: "kill" },
  { atMs: 20_000, what: "cut", to: "west" },
  { atMs: 30_000, what: "heal" },
  { atMs: 31_000, what: "lose", to: "33" },
];

const cluster = new Cluster({ seed: 9, steps });
await cluster.advance(60_000);
console.log(cluster.view().fingerprint);
process.exit();
