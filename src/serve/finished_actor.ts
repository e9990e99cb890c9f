/**
 * Reads an actor that a client has seen finish, to give it the view of a new role. An ordinary read would start a key again
 * that has left the memory, and so repeat its work.
 *
 * @module
 */
import { ActorError } from "../api/actor_error.ts";
import type { Observation } from "../processes/typed/observation.ts";
import { hasLineage } from "../protocol/messaging/lineage.ts";
import { Refusal } from "./refusal.ts";

/** Ends the subscription without a retry. The client keeps the view that it has. */
export class Gone extends Refusal {
  constructor() {
    super("invalid", "The finished actor is gone");
  }
}

/** Only an actor with a key has these methods. */
interface Source {
  readonly name: string;
  isLoaded?(): Promise<boolean>;
  isDeleted?(): Promise<boolean>;
}

/** @throws {Gone} If the actor that has finished in this epoch no longer exists. */
export async function readFinished(
  source: Source,
  epoch: string,
  read: () => Promise<Observation>,
): Promise<Observation> {
  // A saved key is loaded in its final state, unless it was deleted.
  if (hasLineage(epoch)) {
    if (await source.isDeleted?.()) throw new Gone();
    return await read();
  }
  try {
    if (!source.isLoaded) return await read();
    const seen = await source.isLoaded() && await read();
    // Only a client that has seen the actor knows its epoch, so no other can find out which keys exist.
    if (seen && seen.epoch === epoch) return seen;
  } catch (error) {
    if (!(error instanceof ActorError) || error.code !== "noproc") throw error;
  }
  throw new Gone();
}
