/**
 * The host of a saved type, as the replica sees it.
 *
 * @module
 */
import type { HostedType } from "../actor/hosted_type.ts";

export interface SavedHost {
  readonly type: HostedType;
  /** Whether the store may lack changes of its keys. */
  readonly hasUnsaved: boolean;
  /** Whether it is the one host of its type that removes old rows. */
  readonly isCleaner: boolean;
  /** Leases have come or gone, this node's included. */
  review(): void;
  /** Someone else has written the row of a key. */
  check(id: string): void;
  wakeForInbox(id: string): void;
  /** Whether it is writing or deleting the row of a key. */
  isBusy(id: string): boolean;
}
