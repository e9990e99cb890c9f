/**
 * The events that a machine sends to a callback are not stored, so a later run of that callback lacks them.
 *
 * @module
 */
import { placeOf } from "./family.ts";
import type { Ref } from "../xstate/private_types.ts";
import { Attached } from "../xstate/attached.ts";

/** The callbacks to which an event was sent. That is stored with them. */
export const recipients: Attached<true> = new Attached<true>();

/** Reported when such a callback starts again. */
export class MissedEvents extends Error {
  /** Its name in `setup({ actors })`. */
  readonly work: string;

  constructor(ref: Ref, work: string) {
    super(
      `${
        placeOf(ref)
      } has restarted, and lacks the events that were sent to it before. Pass what "${work}" needs as its input, or let it ask for that with sendBack when it starts`,
    );
    this.work = work;
  }
}
