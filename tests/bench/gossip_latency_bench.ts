/**
 * The time until a node discovers a peer: from a heartbeat of a libcluster node, or from the start of another Rookery node,
 * to the event `peer_alive`.
 *
 * @module
 */
import { fileURLToPath } from "node:url";
import { LibclusterPeer } from "../interop/libcluster_peer.ts";
import { needs } from "../support/needs.ts";
import { segment, type SegmentHost } from "../support/netns.ts";
import { type LoggedEvent, NodeProcess } from "../support/node_process.ts";
import type { Row } from "./table.ts";

const rounds = 9;
const group = "233.252.1.32";
const driver = fileURLToPath(new URL("latency_node.ts", import.meta.url));

/** Returns no rows without `ip`. */
export async function run(): Promise<readonly Row[]> {
  if (needs("ip")) return [];
  await using lan = await segment(2);
  const rows: Row[] = [];
  if (!needs("erl", "elixir")) {
    const name = "libcluster peer announces, to peer_alive";
    rows.push(
      ...rowsOf(name, await announcedToAliveMs(lan.host(0), lan.host(1))),
    );
  }
  const { launched, started } = await startedToAliveMs(
    lan.host(0),
    lan.host(1),
  );
  rows.push(...rowsOf("second node: startNode, to peer_alive", started));
  rows.push(
    ...rowsOf("second node: launch of the process, to peer_alive", launched),
  );
  return rows;
}

/** Uses a new name for each heartbeat. */
async function announcedToAliveMs(
  a: SegmentHost,
  b: SegmentHost,
): Promise<number[]> {
  const names = Array.from(
    { length: rounds },
    (_, round) => `ex${round}@${b.address}`,
  );
  await using node = NodeProcess.start(a, ["--name", `a@${a.address}`]);
  await node.waitFor("node_started");
  const times: number[] = [];
  for (const name of names) {
    await using peer = await LibclusterPeer.start(b, [
      ...["--node", name, "--group", group, "--silent"],
    ]);
    const atMs = await peer.announce();
    times.push(
      loggedAtMs(await node.waitFor("peer_alive", { node: name })) - atMs,
    );
  }
  return times;
}

async function startedToAliveMs(a: SegmentHost, b: SegmentHost) {
  const launched: number[] = [];
  const started: number[] = [];
  await using node = NodeProcess.start(a, ["--name", `a@${a.address}`]);
  await node.waitFor("node_started");
  for (let round = 0; round < rounds; round++) {
    const name = `b${round}@${b.address}`;
    const launchedAtMs = Date.now();
    await using second = b.spawn([
      ...[Deno.execPath(), "run", "--allow-net", driver, name],
    ]);
    const line = await second.waitFor(/^starting/);
    const aliveAtMs = loggedAtMs(
      await node.waitFor("peer_alive", { node: name }),
    );
    launched.push(aliveAtMs - launchedAtMs);
    started.push(aliveAtMs - Number(line.split(" ")[1]));
  }
  return { launched, started };
}

function loggedAtMs({ at }: LoggedEvent): number {
  return Date.parse(at);
}

function rowsOf(name: string, times: readonly number[]): readonly Row[] {
  const sorted = times.toSorted((a, b) => a - b);
  const unit = "ms";
  return [
    {
      name: `${name}, median of ${times.length}`,
      value: sorted[sorted.length >> 1]!,
      unit,
    },
    { name: `${name}, slowest`, value: sorted.at(-1)!, unit },
  ];
}
