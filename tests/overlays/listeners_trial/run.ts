/**
 * One run of a program. Its timers, sockets and store end with it, and a pulled cable takes the store away.
 *
 * @module
 */
import type { Node, OverlayClient } from "rookery";
import type { DurableStore } from "rookery/durable";
import type { ExitingWorld } from "../../../src/overlays/exit.ts";
import type { UdpHandlers, UdpSocket } from "../../../src/ports/world.ts";
import type { Simulation } from "../../../src/sim/mod.ts";
import { delayBy, hang, intercepted } from "../../support/store_link.ts";

export class Run {
  node: Node | undefined;
  client: OverlayClient | undefined;
  readonly world: ExitingWorld;
  readonly startedAtMs: number;
  endedAtMs = Infinity;
  wasKilled = false;
  readonly followsKill: boolean;
  /** The run before, if it was killed within the 2 s for which its singletons may wait. */
  readonly killedEarly: Run | undefined;
  isStopping = false;
  /** Resolves when its cable is back. */
  cut: Promise<void> | undefined;
  /** When the run before said goodbye, if it did, and how many runs did. */
  readonly leftAtMs: number;
  readonly stops: number;
  readonly warnings: string[] = [];
  /** For each publisher, the serial number of the latest event that a listener got. */
  readonly serials: number[] = [];
  /** Limits what it receives. */
  downlink: { bitsPerMs: number; queueMsMax: number } | undefined;
  #downlinkFreeAtMs = 0;
  readonly #exitSteps = new Set<() => void>();
  readonly #sockets: UdpSocket[] = [];

  constructor(readonly sim: Simulation, readonly ip: string, before?: Run) {
    const host = sim.host(ip), { clock } = host;
    this.startedAtMs = sim.clock.nowMs();
    this.followsKill = before?.wasKilled ?? false;
    if (before?.wasKilled && before.endedAtMs - before.startedAtMs < 2_000) {
      this.killedEarly = before;
    }
    this.leftAtMs = before?.isStopping ? before.endedAtMs : Infinity;
    this.stops = before ? before.stops + Number(before.isStopping) : 0;
    this.world = {
      ...host,
      warn: (line) => void (this.hasEnded || this.warnings.push(line)),
      atExit: (step) => {
        this.#exitSteps.add(step);
        return () => void this.#exitSteps.delete(step);
      },
      udp: {
        open: (options, handlers) => {
          this.#sockets.push(
            host.udp.open(options, this.#behindDownlink(handlers)),
          );
          return this.#sockets.at(-1)!;
        },
      },
      clock: {
        nowMs: () => clock.nowMs(),
        wallMs: (atMs) => clock.wallMs(atMs),
        setTimeout: (fire, ms) =>
          clock.setTimeout(() => this.hasEnded || fire(), ms),
        clearTimeout: (timer) => clock.clearTimeout(timer),
        isAdvancing: () => true,
        watchJumps: () => () => {},
      },
    };
  }

  get hasEnded() {
    return this.endedAtMs < Infinity;
  }

  async stop() {
    this.isStopping = true;
    await this.sim.settle(this.node?.stop() ?? this.client!.close());
    this.endedAtMs = this.sim.clock.nowMs();
  }

  kill() {
    this.wasKilled = true;
    if (this.node) this.sim.network.host(this.ip).kill();
    else this.#sockets.forEach((socket) => socket.close());
    this.endedAtMs = this.sim.clock.nowMs();
  }

  /** As `process.exit()`. */
  exit() {
    for (const step of this.#exitSteps) step();
    for (const socket of this.#sockets) socket.close();
    this.endedAtMs = this.sim.clock.nowMs();
  }

  #behindDownlink(handlers: UdpHandlers): UdpHandlers {
    const { clock } = this.world;
    const datagram: UdpHandlers["datagram"] = (bytes, from) => {
      if (!this.downlink) return handlers.datagram(bytes, from);
      const queueMs = Math.max(0, this.#downlinkFreeAtMs - clock.nowMs());
      if (queueMs > this.downlink.queueMsMax) return;
      const delayMs = queueMs + 8 * bytes.length / this.downlink.bitsPerMs;
      this.#downlinkFreeAtMs = clock.nowMs() + delayMs;
      clock.setTimeout(() => handlers.datagram(bytes, from), delayMs);
    };
    return { ...handlers, datagram };
  }

  /** The store as this run reaches it. A write takes 3 ms. */
  view(store: DurableStore): DurableStore {
    const write = delayBy(this.world.clock, 3);
    return intercepted(store, (call, method) => {
      if (this.hasEnded) return hang();
      if (this.cut) return this.cut.then(call);
      return /^(append|endLease)/.test(String(method)) ? write(call) : call();
    });
  }
}
