/**
 * Simulated hosts whose overlay `town` has `seeds`.
 *
 * @module
 */
import {
  defineOverlay,
  type NodeSettings,
  type OverlayClient,
  type OverlaySettings,
  startNode,
} from "../../mod.ts";
import type { RunningNode } from "../../src/node.ts";
import type { Dns, DnsAnswer, World } from "../../src/ports/world.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";

export const symmetric_key = "32 random characters, not a word";
export const town = defineOverlay<{ type: "tick"; n: number }>("town");

export const ipOf = (host: number) => `10.1.${host}.7`;

export class Cloud {
  readonly sim: Simulation;
  /** What all nodes have written to standard error. */
  readonly warnings: string[] = [];

  constructor(seed = 1) {
    this.sim = simulation({ seed });
  }

  /** Sets the hosts that the name `web` lists. */
  list(...hosts: number[]) {
    this.sim.network.setName("web", hosts.map(ipOf));
  }

  async start(
    host: number,
    overlay: object = {},
    world: Partial<World> = {},
    settings: NodeSettings = { topologies: {} },
  ) {
    const ip = ipOf(host);
    const town: OverlaySettings = {
      symmetric_key,
      seeds: "web",
      ...overlay,
    };
    const warn = (line: string) => void this.warnings.push(line);
    return await this.sim.settle(startNode(
      { name: `web@${ip}`, overlays: { town }, ...settings },
      { ...this.sim.host(ip), ...world, warn },
    )) as unknown as RunningNode;
  }

  stop(node: RunningNode) {
    return this.sim.settle(node.stop());
  }

  wait(ms: number) {
    return this.sim.advanceAsync(ms);
  }

  /** The network of a process that reads its datagrams late, and in order, for `ms` after each call of `block`. */
  blockable(host: number) {
    const { udp, clock } = this.sim.host(ipOf(host));
    let unread: (() => void)[] | undefined;
    const open: World["udp"]["open"] = (options, handlers) =>
      udp.open(options, {
        bound: (local) => handlers.bound(local),
        failed: (failure) => handlers.failed(failure),
        datagram(bytes, from) {
          if (!unread) return handlers.datagram(bytes, from);
          const copy = bytes.slice();
          unread.push(() => handlers.datagram(copy, from));
        },
      });
    const block = (ms: number) => {
      const reads: (() => void)[] = unread = [];
      clock.setTimeout(() => {
        unread = undefined;
        for (const read of reads) read();
      }, ms);
    };
    return { udp: { open }, block };
  }

  /** A resolver whose answers take `delayMs`. */
  resolver(delayMs: number, answerOf: () => DnsAnswer): Dns {
    const { clock } = this.sim;
    const lookup: Dns["lookup"] = (_name, onAnswer) => {
      const answer = answerOf();
      const timer = clock.setTimeout(() => onAnswer(answer), delayMs);
      return { [Symbol.dispose]: () => clock.clearTimeout(timer) };
    };
    return { lookup, hosts: lookup };
  }
}

export function publish(node: RunningNode, n = 0) {
  town.via(node).publish({ type: "tick", n });
}

/** A list that grows with each event. */
export function listen(member: RunningNode | OverlayClient): number[] {
  const got: number[] = [];
  town.via(member).on("tick", ({ n }) => void got.push(n));
  return got;
}

/** Starts nodes one after the other. Each publishes its number at once, and DNS lists it afterwards. */
export async function scaleUp(
  cloud: Cloud,
  count: number,
  overlay: object = {},
) {
  const heard: number[][] = [];
  for (let host = 0; host < count; host++) {
    const node = await cloud.start(host, overlay);
    heard.push(listen(node));
    publish(node, host);
    cloud.list(...heard.keys());
    await cloud.wait(100);
  }
  return heard;
}
