/**
 * Calls a listener with the events of an overlay, in order and with their gaps.
 *
 * @module
 */
import type { Subscription } from "xstate";
import type { ListenOptions } from "../../api/actors.ts";
import type { Home } from "../../api/home.ts";
import type { OverlayEvent } from "../../api/overlays.ts";
import { onRejection } from "../../otp/rejections.ts";
import { callListener } from "../../otp/triggers.ts";

interface Listener extends ListenOptions {
  readonly onEvent: (event: OverlayEvent) => void;
}

/** Events between two pauses. A listener that publishes its own type would otherwise block the process. */
const eventsPerTurn = 1_024;

/** Takes the place of missed events in the queue. */
const gap: OverlayEvent = {
  type: "",
  id: "",
  fields: [],
  payload: new Uint8Array(0),
};

export function listen(
  { overlays, events, clock, failed }: Home,
  name: string,
  types: readonly string[],
  { onEvent, onMissed, onComplete }: Listener,
): Subscription {
  const queue = overlays.subscribe(name, types);
  if (queue.isLate) queue.push(gap);
  const stopWatching = events.listen(({ type, overlay = name }) => {
    if (type === "digests_missed" && overlay === name) queue.push(gap);
  });
  /** What has arrived during a pause. In the queue, a burst could exceed the limit meanwhile. */
  const held: OverlayEvent[] = [];
  const source = `overlay ${name}`;
  let pause: unknown;
  let isOpen = true;

  function call(listener: (() => void) | undefined): void {
    try {
      if (isOpen) onRejection(listener?.(), failed);
    } catch (error) {
      failed(error);
    }
  }

  function deliver(): void {
    pause = undefined;
    for (const event of held.splice(0)) {
      if (event === gap) call(onMissed);
      else if (isOpen) callListener(onEvent, event, failed, source);
    }
  }

  async function read(): Promise<void> {
    let dropped = 0;
    let count = 0;
    for await (const event of queue) {
      held.push(event);
      if (pause === undefined) {
        if (++count % eventsPerTurn > 0) deliver();
        else pause = clock.setTimeout(deliver, 0);
      }
      // The queue drops its oldest events, which are the ones after this event.
      if (dropped < queue.dropped) held.push(gap);
      dropped = queue.dropped;
    }
    stopWatching();
    clock.clearTimeout(pause);
    deliver();
    call(onComplete);
  }

  read().catch(failed);
  return {
    unsubscribe(): void {
      isOpen = false;
      queue.close();
    },
  };
}
