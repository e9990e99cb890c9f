/**
 * Starts a temporary hidden node, connects to other nodes with the given cookie, and compares their clocks with ours.
 *
 * @module
 */
import { startNode } from "../node.ts";
import { DistributionError } from "../api/distribution.ts";
import type { Node } from "../api/node.ts";
import type { World } from "../ports/world.ts";
import type { ConnectionCheck } from "../protocol/doctor/distribution.ts";
import type { Secret } from "../wire/secret.ts";
import { atom } from "../wire/etf/mod.ts";

/** Nodes to connect to. */
const nodesMax = 16;

const replyMsMax = 3_000;

interface Options {
  readonly nodes: readonly string[];
  /** This host's address, for the name of the temporary node. */
  readonly address: string;
  readonly cookie: Secret;
  /** Whether to use the cookie's certificate, or plain text. The doctor never tries the other one by itself. */
  readonly tls: boolean;
  /** EPMD's port on every host. */
  readonly epmdPort: number;
}

export async function checkConnections(
  world: World,
  { nodes, address, cookie, tls, epmdPort }: Options,
): Promise<readonly ConnectionCheck[]> {
  if (nodes.length === 0) return [];
  const name = `doctor-${world.random.bytes(4).toHex()}@${address}`;
  const distribution = {
    cookie: cookie.reveal(),
    tls,
    hidden: true,
    // Nobody dials the doctor, and a short cookie must not be exposed.
    address: "127.0.0.1",
    epmd_port: epmdPort,
  };
  const settings = { name, topologies: {}, distribution, warnings: false };
  await using doctor = await startNode(settings, world);
  const checks: ConnectionCheck[] = [];
  for (const node of nodes.slice(0, nodesMax)) {
    try {
      await doctor.connect(node);
      checks.push({ node, ...await clockOf(doctor, node, world) });
    } catch (error) {
      if (!(error instanceof DistributionError)) throw error;
      checks.push({ node, reason: error.reason });
    }
  }
  return checks;
}

/** How far the node's clock is ahead, in ms, corrected by half of the round trip. Empty if the node doesn't tell its time. */
async function clockOf(
  doctor: Node,
  node: string,
  { clock }: Pick<World, "clock">,
): Promise<{ readonly aheadMs?: number }> {
  const sentAtMs = clock.wallMs();
  try {
    const time = await doctor.erlang.rpc(
      ...[node, "erlang", "system_time", [atom("millisecond")]] as const,
      { timeoutMs: replyMsMax },
    );
    return { aheadMs: Number(time) - (sentAtMs + clock.wallMs()) / 2 };
  } catch {
    // Rookery nodes have no functions to call.
    return {};
  }
}
