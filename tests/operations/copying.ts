/**
 * Copies stores that no node uses, without waiting for the leases of dead ones.
 *
 * @module
 */
import {
  type CopyParts,
  copyStore,
} from "../../src/durable/store/copy/copy_store.ts";
import { placeOf } from "../../src/durable/store/open_store.ts";

/** Resolves to `to`. */
export async function copied(
  from: string,
  to: string,
  parts: Partial<CopyParts> = {},
): Promise<string> {
  await copyStore(placeOf(from), placeOf(to), {
    wait: () => Promise.resolve(),
    progress() {},
    warn() {},
    ...parts,
  });
  return to;
}
