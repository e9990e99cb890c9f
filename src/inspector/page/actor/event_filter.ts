/**
 * The filter of the selected actor's events.
 *
 * @module
 */
import { type Signal, signal } from "@preact/signals";

/** Undefined while its field is closed. */
export const filter: Signal<string | undefined> = signal(undefined);
