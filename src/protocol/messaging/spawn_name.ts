/**
 * Addresses of one spawned actor. A name passes to later actors, and a pid ends at the first restart. This lies between.
 *
 * On the wire it is the name `counter/1.0.4`, with the numbers of the actor's first pid. No actor can have such a name.
 *
 * @module
 */
import type { Pid } from "../../wire/etf/identifiers.ts";
import type { NamedProcess } from "../distribution/route.ts";

/** With `spawn`, only the actor that one call of `spawn` has started, through its restarts. */
export interface NamedActor extends NamedProcess {
  readonly spawn?: string | undefined;
}

const pattern = /^([^/]+)\/(\d+\.\d+\.\d+)$/;

export function spawnOf({ id, serial, creation }: Pid): string {
  return `${id}.${serial}.${creation}`;
}

export function wireNameOf({ name, spawn }: NamedActor): string {
  return spawn === undefined ? name : `${name}/${spawn}`;
}

/** Returns any other name as it is. */
export function withoutSpawn(wireName: string): string {
  return pattern.exec(wireName)?.[1] ?? wireName;
}
