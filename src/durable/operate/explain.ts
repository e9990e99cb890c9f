/**
 * Finds out on a node what an actor waits for, also if that is the store.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import { waitUpTo } from "../../ports/wait_up_to.ts";
import type { Clock } from "../../ports/world.ts";
import { progressOf } from "../steps/statuses.ts";
import { loadWhole } from "../store/backlog_reads.ts";
import { storeReason } from "../store/health.ts";
import type { StoreAccess } from "../store/store_access.ts";
import { type Surroundings, withStuck } from "./stuck.ts";
import { waitingOf } from "./waiting.ts";
import { withText } from "./waiting_text.ts";

/** How long the store may take, in ms. It is less than another node waits for the answer. */
const READ_MS_MAX = 3_000;

/** When within that time the search among descendants ends, and the reading of steps, in ms. */
const SEARCH_MS_MAX = 1_500, STEPS_MS_MAX = 2_500;

export interface WaitingQuery {
  /** Steps that the answer lists, however many there are. */
  readonly steps?: readonly string[] | undefined;
  /** How many rows of descendants may be read. */
  readonly descendantsMax?: number | undefined;
}

export async function explain(
  id: string,
  { access, clock }: { readonly access: StoreAccess; readonly clock: Clock },
  surroundings: Surroundings,
  { steps: wanted, descendantsMax = Infinity }: WaitingQuery,
): Promise<Waiting> {
  const failed = (error: unknown): Waiting =>
    withText({ for: "store", error: storeReason(error) }, clock.wallMs());
  const known = access.health.error ?? surroundings.storeErrorOf?.(id);
  if (known !== undefined) return failed(known);
  const startMs = clock.nowMs();
  const limit = { clock, untilMs: startMs + STEPS_MS_MAX };
  const read = loadWhole(access.store, id).then(async (stored) => {
    const steps = await progressOf(id, stored, access.logs, { wanted, limit });
    const wallMs = clock.wallMs(), hosting = surroundings.hostingOf(id);
    const own = waitingOf(id, stored, wallMs, hosting, steps);
    return await withStuck(own, stored, {
      ...surroundings,
      load: (id) => access.store.load(id),
      descendantsMax,
      isLate: () => clock.nowMs() >= startMs + SEARCH_MS_MAX,
      wallMs,
    });
  }).catch(failed);
  return await waitUpTo(read, READ_MS_MAX, clock, READ_MS_MAX)
    ? await read
    : failed(`no answer within ${READ_MS_MAX / 1_000} s`);
}
