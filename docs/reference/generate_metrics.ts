/**
 * Writes docs/reference/metrics.md from the definitions in src/metrics: `deno task metrics`.
 *
 * @module
 */
import { startNode } from "../../mod.ts";
import { NodeMeter } from "../../src/metrics/node_meter.ts";
import type { Family } from "../../src/metrics/registry.ts";
import { simulation } from "../../src/sim/mod.ts";

export async function metricsPage(): Promise<string> {
  const rows = (await families()).map(({ name, type, labels, help }) => {
    const names = labels.map((label) => `\`${label}\``).join(", ");
    return `| \`${name}\` | ${type} | ${names} | ${help} |`;
  });
  return `<!-- Made by \`deno task metrics\`. Change the metric in src/metrics, not this page. -->

# List of metrics

\`GET /metrics\` returns these. [Observing](../guides/observing.md#metrics) explains their labels and limits.

| Metric | Type | Labels | Meaning |
| --- | --- | --- | --- |
${rows.sort().join("\n")}
`;
}

/** Gauges are defined where they are read from a node, so this needs one. */
async function families(): Promise<readonly Family[]> {
  const sim = simulation({ seed: 1 });
  const world = sim.host("10.0.0.1");
  const node = await sim.settle(startNode({ topologies: {} }, world));
  const meter = new NodeMeter(world);
  meter.watch(
    node as Parameters<NodeMeter["watch"]>[0],
    node,
    () => [],
    () => [],
  );
  const all = meter.families();
  await sim.settle(node.stop());
  return all;
}

if (import.meta.main) {
  Deno.writeTextFileSync(
    new URL("metrics.md", import.meta.url),
    await metricsPage(),
  );
}
