/**
 * What is known of a failure beyond its event. It stays out of the event, which holders of the read token can stream.
 *
 * @module
 */

export interface Failure {
  readonly error: unknown;
  /** The type, if the actor has a key. */
  readonly type?: string;
  /** How often this timer or work has failed in a row. */
  readonly attempt?: number | undefined;
  /** Whether the stored state can't be opened. */
  readonly isUnreadable?: boolean;
}

/** By event. */
export const failures: WeakMap<object, Failure> = new WeakMap();

export function withFailure<const Event extends object>(
  event: Event,
  failure: Failure | undefined,
): Event {
  if (failure) failures.set(event, failure);
  return event;
}
