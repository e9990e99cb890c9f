/**
 * Names that `rookery/otp` exported in the first release.
 *
 * @module
 */
import type { LifecycleNotification } from "./lifecycle.ts";
import type { PoolNotification } from "./pool.ts";

/** @deprecated Use `LifecycleNotification`. */
export type LifecycleNews = LifecycleNotification;
/** @deprecated Use `PoolNotification`. */
export type PoolNews = PoolNotification;
/** @deprecated Use the type of `enqueue` in XState's `enqueueActions`. */
export interface Enqueuer {
  sendTo(target: unknown, event: unknown): void;
  emit(event: unknown): void;
}
