/**
 * A simulated host on which computing takes time. Nothing else runs on it meanwhile. Afterwards its timers fire before
 * it reads its TCP sockets, as in a real event loop.
 *
 * @module
 */
import type {
  TcpAcceptedHandlers,
  TcpSocket,
  World,
} from "../../src/ports/world.ts";
import type { Simulation } from "../../src/sim/mod.ts";

/**
 * `readMs` is the time that the host needs for each event of a TCP socket. With `delaysWrites`, what it writes after a
 * computation leaves only when that has ended.
 */
export function slowHost(
  sim: Simulation,
  address: string,
  readMs = 0,
  delaysWrites = false,
) {
  const world = sim.host(address);
  const { clock, tcp } = world;
  let busyUntilMs = 0;
  const timers: (() => void)[] = [], reads: (() => void)[] = [];
  /** What the current turn has yet to run. */
  const turn: (() => void)[] = [];
  let isAwaited = false;
  const nowMs = () => Math.max(clock.nowMs(), busyUntilMs);
  const drain = () => {
    while (clock.nowMs() >= busyUntilMs) {
      if (turn.length === 0) turn.push(...timers.splice(0), ...reads.splice(0));
      const next = turn.shift();
      if (!next) return;
      next();
    }
    if (isAwaited) return;
    isAwaited = true;
    clock.setTimeout(() => {
      isAwaited = false;
      drain();
    }, busyUntilMs - clock.nowMs());
  };
  const queue = (kind: (() => void)[], task: () => void) => {
    kind.push(task);
    drain();
  };
  const compute = (ms: number) => void (busyUntilMs = nowMs() + ms);
  /** Sockets that their owners have closed, and that report nothing any more. */
  const closed = new WeakSet<TcpSocket>();
  const watched = (socket: TcpSocket) => {
    const unsent: Uint8Array[] = [];
    const own: TcpSocket = {
      write(bytes) {
        const delayMs = delaysWrites ? nowMs() - clock.nowMs() : 0;
        if (delayMs === 0 && unsent.length === 0) return socket.write(bytes);
        unsent.push(bytes.slice());
        clock.setTimeout(() => socket.write(unsent.shift()!), delayMs);
        return true;
      },
      get waitingBytes() {
        return socket.waitingBytes;
      },
      close: () => (closed.add(own), socket.close()),
      destroy: () => (closed.add(own), socket.destroy()),
      pause: () => socket.pause(),
      resume: () => socket.resume(),
      prove: () => socket.prove(),
    };
    return own;
  };
  const queued = (
    handlers: TcpAcceptedHandlers,
    socket: () => TcpSocket,
  ): TcpAcceptedHandlers => {
    const read = (task: () => void) =>
      queue(reads, () => {
        if (closed.has(socket())) return;
        compute(readMs);
        task();
      });
    return {
      received: (bytes) => read(() => handlers.received(bytes)),
      drained: () => read(() => handlers.drained()),
      closed: (failure) => read(() => handlers.closed(failure)),
    };
  };
  const slow: World = {
    ...world,
    clock: {
      nowMs,
      wallMs: (atMs = nowMs()) => clock.wallMs(atMs),
      setTimeout(fire, delayMs) {
        const timer = {
          isCleared: false,
          armed: clock.setTimeout(
            () => queue(timers, () => timer.isCleared || fire()),
            nowMs() - clock.nowMs() + delayMs,
          ),
        };
        return timer;
      },
      clearTimeout(timer) {
        if (!timer) return;
        timer.isCleared = true;
        clock.clearTimeout(timer.armed);
      },
    },
    tcp: {
      connect(options, handlers) {
        const socket: TcpSocket = watched(
          tcp.connect(options, {
            ...handlers,
            ...queued(handlers, () => socket),
          }),
        );
        return socket;
      },
      listen: (options, handlers) =>
        tcp.listen(options, {
          ...handlers,
          accepted(given, ...ends) {
            const socket = watched(given);
            const accepted = handlers.accepted(socket, ...ends);
            return accepted && queued(accepted, () => socket);
          },
        }),
    },
  };
  return {
    world: slow,
    /** Stands for a computation that takes this long. */
    compute,
  };
}
