/**
 * One run of a program. Its timers, sockets and store end with it, and a pulled cable takes the store away.
 *
 * @module
 */
import type { Node, OverlayClient } from "rookery";
import type { MemoryStore } from "rookery/durable";
import type { UdpSocket, World } from "../../../src/ports/world.ts";
import type { Simulation } from "../../../src/sim/mod.ts";

export class Run {
  node: Node | undefined;
  client: OverlayClient | undefined;
  readonly world: World;
  readonly startedAtMs: number;
  endedAtMs = Infinity;
  wasKilled = false;
  readonly followsKill: boolean;
  isStopping = false;
  /** Resolves when its cable is back. */
  cut: Promise<void> | undefined;
  /** When the run before said goodbye, if it did, and how many runs did. */
  readonly leftAtMs: number;
  readonly stops: number;
  readonly #sockets: UdpSocket[] = [];

  constructor(readonly sim: Simulation, readonly ip: string, before?: Run) {
    const host = sim.host(ip), { clock } = host;
    this.startedAtMs = sim.clock.nowMs();
    this.followsKill = before?.wasKilled ?? false;
    this.leftAtMs = before?.isStopping ? before.endedAtMs : Infinity;
    this.stops = before ? before.stops + Number(before.isStopping) : 0;
    this.world = {
      ...host,
      warn() {},
      udp: {
        open: (options, handlers) => {
          this.#sockets.push(host.udp.open(options, handlers));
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

  /** The store as this run reaches it. A write takes 3 ms. */
  view(store: MemoryStore): MemoryStore {
    const write = () =>
      new Promise<void>((resolve) => this.world.clock.setTimeout(resolve, 3));
    return new Proxy(store, {
      get: (_, key) => {
        const member = Reflect.get(store, key);
        if (typeof member !== "function" || key === "constructor") {
          return member;
        }
        return (...given: unknown[]) => {
          if (this.hasEnded) return new Promise(() => {});
          const call = () => member.apply(store, given);
          const delay = /^(append|endLease)/.test(member.name) && write();
          const ready = this.cut ?? delay;
          return ready ? ready.then(call) : call();
        };
      },
    });
  }
}
