/**
 * What durable actors need of the connections between nodes. They make things faster; the store decides.
 *
 * @module
 */
import type { Batch, Outcome } from "../format/message.ts";

/** The name of a node, which contains an `@`, or the id of a lease. */
export type Address = string;

export interface Links {
  /** The name of this node. */
  readonly node: string;
  /** Connected nodes that host a type, this one included. With `version`, only those with this one of its machine. */
  hostsOf(type: string, version?: string): readonly string[];
  /** Those of them that take new actors: their stores work, and they aren't stopping. */
  takersOf(type: string): readonly string[];
  /** Tells connected nodes whether this one takes new actors. */
  offer(isTaking: boolean): void;
  /** The name of the connected node that is this process. Names alone may be equal. */
  nodeOf(process: string): string | undefined;
  /** Whether a process that was connected under this name has ended: its host refuses a new connection. */
  hasEnded(node: string, process: string): Promise<boolean>;
  /** Rejects if the messages must be sent again. */
  deliver(
    node: string,
    batch: Batch,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<readonly Outcome[]>;
}

/** The process that has a lease. It takes another one if that is revoked. */
export function processOf(lease: string): string {
  return lease.split(".", 1)[0]!;
}
