/**
 * Nodes and clients of the overlay `town` in its short form, and simulated hosts that are slow in some way.
 *
 * @module
 */
import * as current from "../../mod.ts";
import type { Endpoint, World } from "../../src/ports/world.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { symmetric_key } from "./cloud.ts";

export type TownEvent = {
  type: "price" | "alarm" | "sale" | "picture";
  n?: number;
  data?: string;
};

export const town = current.defineOverlay<TownEvent>("town");

export function picture(bytes: number, n = 0): TownEvent {
  return { type: "picture", n, data: "x".repeat(bytes) };
}

type Filter = (
  pass: (bytes: Uint8Array, peer: Endpoint) => void,
  bytes: Uint8Array,
  peer: Endpoint,
) => void;

const passAll: Filter = (pass, bytes, peer) => pass(bytes, peer);

/** A host whose datagrams go through filters, which may delay, redirect or drop them. */
export function filtered(
  host: World,
  { receive = passAll, send = passAll }: { receive?: Filter; send?: Filter },
): World {
  const open: World["udp"]["open"] = (options, handlers) => {
    const socket = host.udp.open(options, {
      bound: (local) => handlers.bound(local),
      failed: (failure) => handlers.failed(failure),
      datagram: (bytes, from) =>
        receive((...given) => handlers.datagram(...given), bytes, from),
    });
    return {
      send: (bytes, to) => send((...given) => socket.send(...given), bytes, to),
      rejoin: () => socket.rejoin(),
      close: () => socket.close(),
    };
  };
  return { ...host, udp: { open } };
}

export class Town {
  readonly sim: Simulation;

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  now = () => this.sim.clock.nowMs();
  wait = (ms: number) => this.sim.advanceAsync(ms);
  host = (n: number): World => this.sim.host(`10.0.0.${n}`);

  node(world: World, more: object = {}) {
    const overlays = { town: { symmetric_key, ...more } };
    const settings = { topologies: {}, warnings: false, overlays };
    return this.sim.settle(current.startNode(settings, world));
  }

  client(world: World, more: object = {}, code = current) {
    const settings = { overlay: "town", symmetric_key, ...more };
    return this.sim.settle(
      code.connectOverlay(settings, { ...world, warn() {} }),
    );
  }

  /** A program that reads nothing before `busy.untilMs`, and needs `busy.eachMs` for each datagram. */
  slowed(host: World, busy: { eachMs: number; untilMs?: number }): World {
    return filtered(host, {
      receive: (pass, bytes, from) => {
        busy.untilMs = Math.max(busy.untilMs ?? 0, this.now()) + busy.eachMs;
        this.at(busy.untilMs, () => pass(bytes, from));
      },
    });
  }

  /** A host that sends at this speed, and drops what would wait for longer than `queueMs`. Headers take 42 bytes. */
  narrowed(host: World, queueMs: number, megabits = 10): World {
    let freeAtMs = 0;
    return filtered(host, {
      send: (pass, bytes, to) => {
        if (freeAtMs - this.now() > queueMs) return;
        const takesMs = (bytes.length + 42) * 8 / (1_000 * megabits);
        freeAtMs = Math.max(freeAtMs, this.now()) + takesMs;
        this.at(freeAtMs, () => pass(bytes, to));
      },
    });
  }

  at(atMs: number, task: () => void) {
    this.sim.clock.setTimeout(task, atMs - this.now());
  }
}

/** Counts what a listener gets. */
export function count(
  member: Parameters<typeof town.via>[0],
  type: TownEvent["type"],
) {
  const counts = { events: 0, gaps: 0 };
  town.via(member).on(type, () => void counts.events++, {
    onMissed: () => void counts.gaps++,
  });
  return counts;
}
