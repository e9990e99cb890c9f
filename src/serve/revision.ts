/**
 * Refuses clients that speak another revision of the protocol.
 *
 * @module
 */
import { REVISION } from "../protocol/served.ts";
import { Refusal } from "./refusal.ts";

/** @throws {Refusal} Unless the client has stated this server's revision. Clients don't retry after that. */
export function checkRevision(stated: unknown): void {
  if (stated === REVISION) return;
  const isNumber = typeof stated === "number";
  const revision = isNumber ? `revision ${stated}` : "an unknown revision";
  const advice = isNumber && stated > REVISION
    ? "Upgrade Rookery on the server"
    : "Reload the page, or upgrade Rookery in the client";
  throw new Refusal(
    "invalid",
    `The client speaks ${revision} of Rookery's protocol, and the server speaks revision ${REVISION}. ${advice}`,
  );
}

/** @throws {Refusal} If the `Accept` header names another revision. Programs that don't use the client name none. */
export function checkAcceptedRevision(headers: Headers): void {
  const stated = /;\s*revision=(\d+)/.exec(headers.get("accept") ?? "")?.[1];
  if (stated !== undefined) checkRevision(Number(stated));
}
