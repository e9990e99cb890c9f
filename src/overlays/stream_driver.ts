/**
 * The actor `streams`, which runs the streams of a node or a client: at the end of each turn with work, and when their
 * next deadline is due. It owns their only timer, and has no state that a crash could lose.
 *
 * @module
 */
import type { FramesSend } from "../../actors/overlay/effects.ts";
import { fromPort, type Logic } from "../otp/mod.ts";
import { afterMicrotasks } from "../ports/async_context.ts";
import { atExit } from "../ports/at_exit.ts";
import type { Clock } from "../ports/world.ts";
import type {
  Outcome,
  Output,
  SocketName,
} from "../protocol/overlay/streams/output.ts";
import type { Sender } from "../protocol/overlay/streams/sender.ts";

export interface DriverSpec {
  readonly streams: {
    readonly output: Output;
    readonly sender: Sender;
    run(nowMs: number): number;
  };
  readonly clock: Clock;
  /** System ids of the actors that own the sockets. */
  readonly paths: Readonly<Record<SocketName, string>>;
  readonly handle: (outcome: Outcome) => void;
}

/** Outcomes passed on in one turn. A subscription holds 4,096 events, and its loop can't run during the turn. */
const outcomesPerTurnMax = 1_024;

/** A timer that is later than this shows a blocked event loop, in ms. */
const lateMsMax = 250;

/** Any event makes the actor run the streams at once. */
export function streamDriver(
  { streams, clock, paths, handle }: DriverSpec,
): Logic<{ readonly type: "streams.run" }, unknown> {
  const { output, sender } = streams;
  // A test may advance such a clock without running microtasks.
  const isSimulated = !(clock.plain ?? clock).isSystem;
  return fromPort(({ deliver, fail }) => {
    let state: "asleep" | "awake" | "stopped" = "asleep";
    let timer: unknown;
    let timerAtMs = Infinity;
    /** A listener that publishes causes a run for each event. Those runs must not pass on further outcomes. */
    let isTurnFull = false;

    function runAt(atMs: number): void {
      if (atMs >= timerAtMs || state === "stopped") return;
      clock.clearTimeout(timer);
      timerAtMs = atMs;
      sender.readsUntilMs = atMs + lateMsMax;
      timer = clock.setTimeout(() => {
        timerAtMs = Infinity;
        sender.readsAgain(clock.nowMs());
        isTurnFull = false;
        run();
      }, Math.ceil(atMs - clock.nowMs()));
    }

    function run(): void {
      state = "asleep";
      try {
        const nowMs = clock.nowMs();
        runAt(streams.run(nowMs));
        output.takeDatagrams((socket, sendings) => {
          const event: FramesSend = { type: "frames.send", sendings };
          deliver(paths[socket], event);
        });
        if (!isTurnFull) passOutcomes();
        if (isTurnFull) runAt(nowMs + 1);
      } catch (error) {
        fail(error);
      }
    }

    function passOutcomes(): void {
      output.takeOutcomes(outcomesPerTurnMax).forEach(handle);
      isTurnFull = output.hasOutcomes;
      if (isTurnFull) afterMicrotasks(() => isTurnFull = false);
    }

    function runIfAwake(): void {
      if (state === "awake") run();
    }

    output.wake = (): void => {
      if (state !== "asleep") return;
      state = "awake";
      queueMicrotask(runIfAwake);
      if (isSimulated) runAt(clock.nowMs());
    };
    output.wake();
    // `exit` skips microtasks, also for what later listeners publish.
    const forget = isSimulated ? undefined : atExit(() => {
      isTurnFull = true;
      const { wake } = output;
      output.wake = (): void => {
        output.wake = wake;
        run();
      };
      if (state === "awake") output.wake();
    });
    return {
      receive: run,
      [Symbol.dispose](): void {
        state = "stopped";
        forget?.();
        sender.readsAgain(clock.nowMs());
        clock.clearTimeout(timer);
      },
    };
  });
}
