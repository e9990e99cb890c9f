/**
 * Nodes with overlays, and their clients, in a simulated world.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  connectOverlay,
  type NodeEvent,
  type OverlayClient,
  type OverlayClientSettings,
  type OverlayEvent,
  type OverlaySettings,
  type OverlaySubscription,
} from "../../mod.ts";
import { type RunningNode, runNode } from "../../src/node.ts";
import { type Simulation, simulation } from "../../src/sim/mod.ts";
import { settled } from "../support/settled.ts";

/** Must never appear in any output. */
export const key = "correct horse battery staple";

/** Must never appear in any output. */
export const secret = "hush-a-bye";

/** Settings of a multicast overlay. `more` replaces defaults. */
export function multicast(
  more: Partial<OverlaySettings> = {},
): OverlaySettings {
  return {
    port: 6666,
    symmetric_key: key,
    secret,
    multicast: { ip: "239.1.2.3" },
    ...more,
  };
}

/** For a test that sends packets in gossiperl's format from another host. */
export const cbc = { cipher: "aes-256-cbc" } as const;

/** A node without topologies, with its recorded events. */
export interface Place extends AsyncDisposable {
  readonly node: RunningNode;
  readonly events: readonly NodeEvent[];
  /** Address of its host. */
  readonly address: string;
}

/** A simulated world with nodes. Disposing of it asserts that no socket or timer is left. */
export class Worlds implements AsyncDisposable {
  readonly sim: Simulation = simulation({ seed: 7 });
  readonly #stack = new AsyncDisposableStack();

  /** Starts a node on the host with this address. Adds the overlay `office` if there are settings. */
  async node(address: string, settings?: OverlaySettings): Promise<Place> {
    const events: NodeEvent[] = [];
    const world = this.sim.host(address);
    const node = this.#stack.use(
      await runNode(
        { topologies: {} },
        { world, onEvent: (event) => events.push(event) },
      ),
    );
    if (settings) await this.done(node.overlays.add("office", settings));
    const place = { node, events, address };
    return { ...place, [Symbol.asyncDispose]: () => node.stop() };
  }

  /** Connects a client to port 6667 on a host. */
  async client(
    address: string,
    member_name: string,
    more: Partial<OverlayClientSettings> = {},
  ): Promise<OverlayClient> {
    const settings = {
      port: 6667,
      member_name,
      symmetric_key: key,
      secret: `${member_name}'s own`,
      ...more,
    };
    const joining = connectOverlay(settings, this.sim.host(address));
    return this.#stack.use(await this.done(joining));
  }

  /** Advances time until the promise settles. */
  done<T>(promise: Promise<T>): Promise<T> {
    return settled(this.sim, promise);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stack.disposeAsync();
    assert.deepEqual(this.sim.network.openSockets(), [], "sockets left open");
    this.sim.advance(1_000);
    assert.equal(this.sim.clock.timersWaiting, 0, "timers left behind");
  }
}

/** Collects a subscription's events. */
export function gathered(subscription: OverlaySubscription): OverlayEvent[] {
  const events: OverlayEvent[] = [];
  (async () => {
    for await (const event of subscription) events.push(event);
  })();
  return events;
}

/** The first field's value of each event. */
export function values(events: readonly OverlayEvent[]): readonly unknown[] {
  return events.map(({ fields }) => fields[0]?.value);
}

/** A single text field. */
export function textField(value: string) {
  return [{ id: 1, type: "string", value }] as const;
}
