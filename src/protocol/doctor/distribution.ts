/**
 * Evaluates the checks of EPMD and of connections to other nodes.
 *
 * @module
 */
import { actionFor, causeOf } from "../advice.ts";
import { clockFinding } from "./clock.ts";
import { error, type Finding, ok } from "./finding.ts";
import { endpointText } from "../../wire/endpoint_text.ts";

export interface EpmdCheck {
  readonly host: string;
  readonly port: number;
  readonly isThisHost: boolean;
  /** The names of the registered nodes, or why the request failed. */
  readonly result:
    | { readonly names: readonly string[] }
    | { readonly reason: string };
}

export interface ConnectionCheck {
  readonly node: string;
  /** Why the connection failed. */
  readonly reason?: string;
  /** How far the node's clock is ahead of this host's, in ms. Missing if the node doesn't tell its time. */
  readonly aheadMs?: number;
}

export function epmdFinding(
  { host, port, isThisHost, result }: EpmdCheck,
): Finding {
  if ("names" in result) {
    const names = result.names.join(", ") || "none";
    const message = `EPMD on ${host} responds. Registered nodes: ${names}`;
    return ok("epmd_responds", message);
  }
  const { reason } = result;
  if (isThisHost && reason === "epmd_refused") {
    return ok(
      "no_epmd",
      "EPMD isn't running on this host. The first node with a cookie starts it",
    );
  }
  return error(
    reason,
    `Cannot query EPMD on ${endpointText(host, port)}: ${causeOf(reason)}`,
    actionFor(reason) ?? "Check the host and its network",
  );
}

export function connectionFindings(
  { node, reason, aheadMs }: ConnectionCheck,
): readonly Finding[] {
  if (reason === "certificate_refused") {
    return [
      error(
        reason,
        `Cannot check the cookie of ${node}: it is reachable and has certificates of its own, which the doctor lacks`,
        "Check that all its peers have such certificates too. Their logs say if they refuse one",
      ),
    ];
  }
  if (reason !== undefined) {
    return [
      error(
        reason,
        `Cannot connect to ${node}: ${causeOf(reason)}`,
        actionFor(reason) ?? "Check the log of that node",
      ),
    ];
  }
  const message = `Connected to ${node}`;
  const connected: Finding = ok("connected", message);
  const clock = aheadMs === undefined ? undefined : clockFinding(node, aheadMs);
  return clock ? [connected, clock] : [connected];
}
