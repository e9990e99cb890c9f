import type { Receipts } from "../../src/protocol/messaging/keyed_receipts.ts";
import { LastingRequest } from "../../src/protocol/messaging/lasting_request.ts";

/** Notes a request that has no actor among the receipts, and returns it. */
export function begun(
  receipts: Receipts,
  id: string,
  chosen?: readonly [digest: string, atMs: number],
): LastingRequest {
  const request = new LastingRequest({} as never, {} as never);
  receipts.begin(id, request, chosen);
  return request;
}
