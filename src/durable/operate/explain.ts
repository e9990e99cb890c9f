/**
 * Finds out on a node what an actor waits for, also if that is the store.
 *
 * @module
 */
import type { Waiting } from "../../api/durable_waiting.ts";
import { waitUpTo } from "../../ports/wait_up_to.ts";
import type { Clock } from "../../ports/world.ts";
import { storeReason } from "../store/health.ts";
import type { StoreAccess } from "../store/store_access.ts";
import { type Hosting, waitingOf } from "./waiting.ts";
import { withText } from "./waiting_text.ts";

/** How long the store may take, in ms. It is less than another node waits for the answer. */
const READ_MS_MAX = 3_000;

/** @param ownError Why the store fails for this actor alone, if it does. */
export async function explain(
  id: string,
  { access, clock }: { readonly access: StoreAccess; readonly clock: Clock },
  hosting: Hosting,
  ownError: unknown,
): Promise<Waiting> {
  const failed = (error: unknown): Waiting =>
    withText({ for: "store", error: storeReason(error) }, clock.wallMs());
  const known = access.health.error ?? ownError;
  if (known !== undefined) return failed(known);
  const read = access.store.load(id).then((stored) =>
    waitingOf(id, stored, clock.wallMs(), hosting)
  ).catch(failed);
  return await waitUpTo(read, READ_MS_MAX, clock, READ_MS_MAX)
    ? await read
    : failed(`no answer within ${READ_MS_MAX / 1_000} s`);
}
