/**
 * Finds out on a node what an actor waits for, also if that is the store.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import { waitUpTo } from "../../ports/wait_up_to.ts";
import type { Clock } from "../../ports/world.ts";
import { progressOf } from "../steps/statuses.ts";
import { storeReason } from "../store/health.ts";
import type { StoreAccess } from "../store/store_access.ts";
import { type Hosting, waitingOf } from "./waiting.ts";
import { withText } from "./waiting_text.ts";

/** How long the store may take, in ms. It is less than another node waits for the answer. */
const READ_MS_MAX = 3_000;

/** How much of that time the steps of a function may take, in ms. */
const STEPS_MS_MAX = 2_500;

/**
 * @param ownError Why the store fails for this actor alone, if it does.
 * @param wanted Steps that the answer lists, however many there are.
 */
export async function explain(
  id: string,
  { access, clock }: { readonly access: StoreAccess; readonly clock: Clock },
  hosting: Hosting,
  ownError: unknown,
  wanted?: readonly string[],
): Promise<Waiting> {
  const failed = (error: unknown): Waiting =>
    withText({ for: "store", error: storeReason(error) }, clock.wallMs());
  const known = access.health.error ?? ownError;
  if (known !== undefined) return failed(known);
  const limit = { clock, untilMs: clock.nowMs() + STEPS_MS_MAX };
  const read = access.store.load(id).then(async (stored) => {
    const steps = await progressOf(id, stored, access.logs, { wanted, limit });
    return waitingOf(id, stored, clock.wallMs(), hosting, steps);
  }).catch(failed);
  return await waitUpTo(read, READ_MS_MAX, clock, READ_MS_MAX)
    ? await read
    : failed(`no answer within ${READ_MS_MAX / 1_000} s`);
}
