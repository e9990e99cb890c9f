/**
 * What Rookery's own stores can say about many actors at once.
 *
 * @module
 */
import type { DurableStore } from "../../ports/store.ts";

export interface ActorSample {
  readonly id: string;
  /** Of its row's state, in bytes. */
  readonly size: number;
  /** Its steps so far. */
  readonly steps: number;
}

export interface SamplePage {
  /** At least the largest actors of the page, and those that have changed last. */
  readonly actors: readonly ActorSample[];
  /** The id after which the next page starts; undefined at the end. */
  readonly last: string | undefined;
}

export interface Surveys {
  /** Returns some ids that have no holder and were due by this time, or have events in an inbox. Leaves out the types in `except`. */
  findOverdue(
    untilMs: number,
    except: readonly string[],
  ): Promise<readonly string[]>;
  sampleActors(type: string, after: string): Promise<SamplePage>;
}

export function hasSurveys(
  store: DurableStore,
): store is DurableStore & Surveys {
  return (store as Partial<Surveys>).findOverdue !== undefined;
}
