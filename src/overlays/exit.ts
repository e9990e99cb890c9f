/**
 * Sends a member's waiting events and acknowledgements when its process exits, which skips microtasks and timers.
 *
 * @module
 */
import { atExit } from "../ports/at_exit.ts";
import type { World } from "../ports/world.ts";
import type { Output } from "../protocol/overlay/streams/output.ts";
import type { Receiver } from "../protocol/overlay/streams/receiver.ts";
import { absentAfterMs } from "../protocol/overlay/streams/stream.ts";

/** A world that may simulate the exit of a process. */
export interface ExitingWorld extends World {
  readonly atExit?: typeof atExit;
}

/**
 * Returns a function that cancels it.
 *
 * @param send Runs the streams, and passes their datagrams to the sockets.
 */
export function sendAtExit(
  world: ExitingWorld,
  { output, receiver }: {
    readonly output: Output;
    readonly receiver: Receiver;
  },
  send: () => void,
): (() => void) | undefined {
  const { clock } = world;
  const register = (clock.plain ?? clock).isSystem ? atExit : world.atExit;
  // Later listeners for `exit` may publish too.
  function sendNow(): void {
    output.wake = (): void => {};
    send();
    output.wake = sendNow;
  }
  return register?.((mayGoOn) => {
    if (mayGoOn) return send();
    output.isExiting = true;
    // Acknowledge first, or an event whose listener exits is redelivered after the restart.
    receiver.acknowledgeAll(clock.nowMs() - absentAfterMs);
    sendNow();
  });
}
