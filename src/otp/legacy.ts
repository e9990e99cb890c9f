/**
 * Names that `rookery/otp` exported in the first release.
 *
 * @module
 */
import type { LifecycleNotification } from "./lifecycle.ts";
import type { PoolNotification } from "./pool.ts";

/** @ignore @deprecated Use `LifecycleNotification`. */
export type LifecycleNews = LifecycleNotification;
/** @ignore @deprecated Use `PoolNotification`. */
export type PoolNews = PoolNotification;
/** @ignore @deprecated Use the type of `enqueue` in XState's `enqueueActions`. */
export interface Enqueuer {
  sendTo(target: unknown, event: unknown): void;
  emit(event: unknown): void;
}
