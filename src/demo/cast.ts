/**
 * The demo's actors: which node each runs on, and how they are connected.
 *
 * @module
 */
import type { LocalActor } from "../api/erlang.ts";
import type { Node } from "../api/node.ts";
import { counterMachine } from "./counter.ts";
import { lightsMachine } from "./lights.ts";
import { town } from "./overlay.ts";
import { ovenMachine } from "./oven.ts";
import { type PlayerInput, playerMachine } from "./player.ts";
import { type StationInput, stationMachine } from "./station.ts";

export type DemoNodes = readonly [Node, Node, Node];

/** The type of event that stations publish in the overlay. */
export const readingType = "reading";

/** Spawns all actors; `chance` returns random numbers in `[0, 1)`. */
export function spawnActors(
  [north, south, west]: DemoNodes,
  chance: () => number,
): void {
  north.erlang.spawn("counter", counterMachine);
  north.erlang.spawn("lights", lightsMachine, { input: { chance } });
  north.erlang.spawn("oven", ovenMachine, { input: { chance } });
  const ping: PlayerInput = {
    serves: true,
    chance,
    hit: (hits) => void south.erlang.actor(on(west, "pong")).cast(hits),
  };
  const pong: PlayerInput = {
    serves: false,
    chance,
    hit: (hits) => void west.erlang.actor(on(south, "ping")).cast(hits),
  };
  west.erlang.spawn("pong", playerMachine, { input: pong });
  south.erlang.spawn("ping", playerMachine, { input: ping });
  for (const node of [north, south, west]) {
    const station: StationInput = {
      chance,
      publish: (celsius) => publish(node, celsius),
      count: () =>
        void node.erlang.actor(on(north, "counter")).cast({ add: 1 }),
    };
    forwardReadings(
      node,
      node.erlang.spawn("station", stationMachine, {
        input: station,
      }),
    );
  }
}

function on({ name: node }: Node, name: string) {
  return { name, node };
}

function publish(node: Node, celsius: number): void {
  town.via(node).publish({ type: readingType, from: node.name, celsius });
}

/** Forwards other stations' readings to a station, until its node stops. */
function forwardReadings(node: Node, station: LocalActor): void {
  town.via(node).on(readingType, (reading) => {
    if (reading.from === node.name) return;
    station.send({ ...reading, type: "reading.received" });
  });
}
