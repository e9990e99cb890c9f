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

\`GET /metrics\` returns these. [Monitoring](../guides/observing.md#metrics) says how to collect them.

| Metric | Type | Labels | Meaning |
| --- | --- | --- | --- |
${rows.sort().join("\n")}

## Labels and limits

The metrics of actors are labelled with types, never keys. The \`outcome\` of a
request is \`ok\`, the code of its error, or \`not_created\` if \`requireCreate\`
refused it.

\`rookery_work_waiting\` and the two \`rookery_durable_\` metrics count the whole
store, so combine nodes with \`max\`, not \`sum\`. A node counts when it is scraped,
at most every 5 s, and keeps the last values while the store fails. A store of
your own without \`Searches\` reports no failing actors. Actors that don't fit
their machine count as neither failing nor parked.

\`rookery_dropped_total\` counts these messages:

| \`actor\` | \`reason\` | dropped |
| --- | --- | --- |
| \`…/pool\`, a pool | \`full\` | a new member that exceeded the pool's limit |
| \`…/pool\`, a pool | \`missed\` | an event for a member that had ended |
| \`…/socket\` | \`datagrams\` | a datagram that could not be sent |
| \`overlays/<name>/subscriptions\` | \`slow_subscriber\` | an event for a subscriber in this process that had 4,096 waiting already |
| \`overlays/<name>/subscriptions\` | others | an event that a member may have missed: see \`digest_dropped\` |
| \`distribution/processes\` | \`queue_full\` | a refused message, because 1,024 already waited for that node |
| \`distribution/processes\` | \`not_connected\` | a message for a node that was not connected in time |
| \`distribution/processes\` | \`not_running\` | a message for an actor of this node that was not running |
| \`actors\` | \`noproc\`, \`invalid\` and others | an event for a typed actor that didn't reach it: see \`message_dropped\` |

If a peer doesn't read its connection, and \`send_queue_bytes_max\` wait for it,
the node closes the connection and counts it in \`rookery_connections_lost_total\`
with the reason \`send_queue_full\`.

A metric has at most 1,024 series. Further ones are added up in a series with
\`other\` in all labels. Actors that you spawn get 128 series of a metric. Those
with a digit in their name get another 32, or 16 of a histogram. The rest share
\`actors/*\`. XState processes events at once, so a mailbox contains events only
while its actor is processing one.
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
