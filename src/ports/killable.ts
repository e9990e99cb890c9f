/**
 * Keeps a node dead after its simulated host was killed. Its objects still exist, so a shared store or a late DNS answer
 * could wake it, and the host's clock and network must go on working for the next node.
 *
 * @module
 */
import type { Clock, TcpNetwork, World } from "./world.ts";

/** The clocks of simulated hosts, by their kill signal. */
const hostClocks = new WeakMap<AbortSignal, Clock>();

interface CallTimer {
  readonly fire: () => void;
  readonly dueAtMs: number;
  armed?: unknown;
}

/** Returns a world that sets no timers and makes no connections after the next kill. A real world stays as it is. */
export function killable(world: World): World {
  const { clock, tcp } = world, { killed } = clock;
  if (!killed) return world;
  hostClocks.set(killed, clock);
  return {
    ...world,
    clock: clockUntil(killed, clock),
    ...(tcp && { tcp: tcpUntil(killed, tcp) }),
  };
}

/** The signal of a simulated host for a node's own clock, which wraps that of the host. */
export function killSignalOf(clock: Clock): AbortSignal | undefined {
  return (clock.plain ?? clock).killed;
}

export function whenAborted(signal: AbortSignal): Promise<unknown> {
  if (signal.aborted) return Promise.resolve();
  return new Promise((resolve) => signal.addEventListener("abort", resolve));
}

/**
 * Returns the clock for the time limits of a node's calls. Its timers outlast a kill, since the test that waits for such a
 * call is still alive. A real node's clock stays as it is.
 */
export function callersClock(clock: Clock): Clock {
  const killed = killSignalOf(clock), host = killed && hostClocks.get(killed);
  if (!killed || !host) return clock;
  const pending = new Set<CallTimer>();
  const current = (): Clock => killed.aborted ? host : clock;
  const arm = (timer: CallTimer, delayMs: number): CallTimer => {
    pending.add(timer);
    timer.armed = current().setTimeout(() => {
      pending.delete(timer);
      timer.fire();
    }, delayMs);
    return timer;
  };
  killed.addEventListener("abort", () => {
    for (const timer of pending) arm(timer, timer.dueAtMs - clock.nowMs());
  });
  return {
    nowMs: () => clock.nowMs(),
    wallMs: (atMs) => clock.wallMs(atMs),
    setTimeout: (fire, delayMs) =>
      arm({ fire, dueAtMs: clock.nowMs() + delayMs }, delayMs),
    clearTimeout(timer: CallTimer): void {
      if (pending.delete(timer)) current().clearTimeout(timer.armed);
    },
  };
}

function clockUntil(killed: AbortSignal, clock: Clock): Clock {
  return {
    killed,
    nowMs: () => clock.nowMs(),
    wallMs: (atMs) => clock.wallMs(atMs),
    isAdvancing: () => clock.isAdvancing?.() ?? false,
    ...(clock.watchJumps && { watchJumps: clock.watchJumps.bind(clock) }),
    setTimeout: (fire, delayMs) =>
      killed.aborted ? undefined : clock.setTimeout(fire, delayMs),
    clearTimeout: (timer) => clock.clearTimeout(timer),
  };
}

function tcpUntil(killed: AbortSignal, tcp: TcpNetwork): TcpNetwork {
  return {
    ...(tcp.settled && { settled: tcp.settled.bind(tcp) }),
    listen: (options, handlers) => tcp.listen(options, handlers),
    connect(options, handlers) {
      const socket = tcp.connect(options, handlers);
      if (killed.aborted) socket.destroy();
      return socket;
    },
  };
}
