/**
 * How the inspector of a node asks those of the others about actors by key.
 *
 * @module
 */
import { inTime } from "../../ports/in_time.ts";
import type { Clock } from "../../ports/world.ts";
import type { DurableRequest } from "../watch/durable.ts";
import type { Json } from "../watch/frame.ts";

/** A node that takes longer is left out, in ms. Until a death is noticed, each answer waits so long. */
export const hostMs = 2_000;

export interface Peers {
  readonly clock: Clock;
  /** Passes a request on to the inspector of another node. */
  ask(node: string, request: DurableRequest): Promise<Json>;
}

/** Rejects if the node hasn't answered within that time. */
export function fromHost<Answer>(
  clock: Clock,
  node: string,
  answer: Promise<Answer>,
  ms: number = hostMs,
): Promise<Answer> {
  return inTime(clock, ms, answer, () => {
    throw new Error(`${node} doesn't answer`);
  });
}
