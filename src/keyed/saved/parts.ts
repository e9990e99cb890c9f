/**
 * What the parts of a saved type's host share. `saving.ts` puts them together.
 *
 * @module
 */
import type { NodeNotification } from "../../api/events.ts";
import type { SavingStore } from "../../durable/saving_store.ts";
import type { KeyedCounters } from "../../metrics/keyed_counters.ts";
import type { Clock } from "../../ports/world.ts";
import type { Hosts } from "../../protocol/keyed/hosts.ts";
import type {
  KeyedRecipient,
  Refusal,
} from "../../protocol/messaging/keyed.ts";
import type { Copies } from "../copies.ts";
import type { Moves } from "../moves.ts";
import type { TurnBudget } from "../turn_budget.ts";

export interface SavedParts {
  readonly store: SavingStore;
  readonly clock: Clock;
  readonly budget: TurnBudget;
  readonly copies: Copies;
  readonly hosts: Hosts;
  readonly moves: Moves;
  readonly counters: KeyedCounters;
  /** Finds or starts a key. Undefined if that is up to another host, or must wait for the others. */
  reach(id: string): KeyedRecipient | Refusal | undefined;
  mayStart(id: string): boolean;
  publish(notification: NodeNotification): void;
  /** Reports that the row of a key can't be read or written. */
  failed(id: string, error: unknown): void;
}
