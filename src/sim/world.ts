/**
 * A simulated world: a virtual clock, a network and a seed.
 *
 * @module
 */

import type { BlockCipher, Ciphers, World } from "../ports/world.ts";
import { Aes256Cbc } from "../wire/aes_cbc.ts";
import { Aes256Gcm } from "../wire/aes_gcm.ts";
import { getOrInsert } from "../wire/built_ins.ts";
import { VirtualClock } from "./clock.ts";
import type { SimHost } from "./host.ts";
import { HostClock } from "./host_clock.ts";
import type { HostStack } from "./host_stack.ts";
import type { LinkConditions } from "./link.ts";
import { SimNetwork } from "./network.ts";
import { SeededRandom } from "./random.ts";

/** Options for {@linkcode simulation}. */
export interface SimulationOptions {
  /** The seed of all random choices in the simulation. A test that uses the same seed again gets the same run. */
  readonly seed: number;
  /** Start of virtual time, in milliseconds since the Unix epoch. Default: the start of 2025 in UTC. */
  readonly startMs?: number;
  /**
   * The loss, delay, duplication and reordering between all hosts. Fields that you omit come from `LAN`, a network without
   * faults.
   */
  readonly conditions?: Partial<LinkConditions>;
}

/** The clock, network and randomness of one simulated host. Pass this object to `startNode` to run a node on that host. */
export interface HostWorld extends World {
  /** The host's clock. A test can set its date and put the host to sleep. */
  readonly clock: HostClock;
}

/** A simulated world, in which a test starts nodes and moves time forward. */
export interface Simulation {
  /** The seed of all random choices in the simulation. Print it when a test fails, so that you can repeat the run. */
  readonly seed: number;
  /** The virtual clock that drives the time and timers of all hosts. */
  readonly clock: VirtualClock;
  /**
   * Seeded random numbers for the test's own use. Drawing from them doesn't affect the hosts or the network, which have
   * separate generators.
   */
  readonly random: SeededRandom;
  readonly network: SimNetwork;
  /**
   * Returns the clock, network and randomness of the host with this `address`. Pass the result to `startNode` to run a
   * node on that host. Every call for one address returns the same object.
   */
  host(address: string, segment?: string): HostWorld;
  /** Moves time forward by `ms`; same as `clock.advance`. */
  advance(ms: number): void;
  /** Moves time forward by `ms` and lets promises settle; same as `clock.advanceAsync`. */
  advanceAsync(ms: number): Promise<void>;
  /** Moves time forward until `holds()` returns true, but at most by `limitMs`; same as `clock.runUntil`. */
  runUntil(holds: () => boolean, limitMs: number): boolean;
  /** Moves time forward until `promise` settles, by a minute at most; same as `clock.settle`. */
  settle<Value>(promise: Promise<Value>): Promise<Value>;
}

/**
 * Creates a simulation with a virtual clock and a simulated network. A test that repeats its actions with the same seed
 * gets the same run, down to each byte and microsecond.
 *
 * @example
 * ```ts
 * import { simulation } from "rookery/sim";
 * import assert from "node:assert/strict";
 *
 * const { host, advance, network } = simulation({ seed: 7 });
 * const options = {
 *   address: "0.0.0.0",
 *   port: 4000,
 *   shared: false,
 *   broadcast: false,
 *   receiveBytesMax: 1_500,
 * };
 * const senders: string[] = [];
 * const nothing = { bound() {}, failed() {}, datagram() {} };
 * host("10.0.0.2").udp.open(options, {
 *   ...nothing,
 *   datagram: (_bytes, from) => senders.push(from.address),
 * });
 * const sender = host("10.0.0.1").udp.open(options, nothing);
 * sender.send(new Uint8Array([1]), { address: "10.0.0.2", port: 4000 });
 * advance(10);
 * assert.deepEqual(senders, ["10.0.0.1"]);
 *
 * network.partition([["10.0.0.1"]]);
 * sender.send(new Uint8Array([2]), { address: "10.0.0.2", port: 4000 });
 * advance(10);
 * assert.equal(network.counters.dropped.partition, 1);
 * ```
 */
export function simulation(
  { seed, startMs, conditions }: SimulationOptions,
): Simulation {
  const clock = new VirtualClock({ startMs });
  const random = new SeededRandom(seed);
  const network = new SimNetwork({
    clock,
    random: random.fork("network"),
    conditions,
  });
  const worlds = new Map<SimHost, HostWorld>();
  const usedAddresses = new Set<string>();
  return {
    seed,
    clock,
    random,
    network,
    host: (address, segment) =>
      getOrInsert(worlds, network.host(address, segment), () => {
        // A host that gets the former address of another must not repeat its random numbers.
        const suffix = usedAddresses.has(address) ? ` ${worlds.size}` : "";
        usedAddresses.add(address);
        const own = random.fork(`host ${address}${suffix}`);
        const udp = network.host(address, segment);
        const { tcp } = udp;
        const { dns } = network;
        const ciphers: Ciphers = {
          aes256Cbc: (secret) => cipher(secret, own),
          aes256Gcm: (secret) => new Aes256Gcm(secret),
        };
        const hostClock = new HostClock(
          clock,
          (isAsleep) => udp.setInterface(isAsleep ? "down" : "up"),
          udp as HostStack,
        );
        return { clock: hostClock, random: own, udp, tcp, dns, ciphers };
      }),
    advance: (ms) => clock.advance(ms),
    advanceAsync: (ms) => clock.advanceAsync(ms),
    runUntil: (holds, limitMs) => clock.runUntil(holds, limitMs),
    settle: (promise) => clock.settle(promise),
  };
}

/** Releases the cipher after each use, so that tests don't have to. */
function cipher(secret: string, random: SeededRandom): BlockCipher {
  const aes = new Aes256Cbc(secret, random);
  const released = (bytes: Uint8Array) => {
    aes.release();
    return bytes;
  };
  return {
    decipher: (packet) => released(aes.decipher(packet)),
    encipher: (padded) => released(aes.encipher(padded)),
    release: () => {},
  };
}
