/**
 * A fourth node that comes and goes, so that rooms move. An actor on the first node starts and stops it.
 *
 * @module
 */
import { type AnyStateMachine, fromPromise, setup } from "xstate";
import type { Node } from "../api/node.ts";
import { hostRooms } from "./rooms.ts";

/** How long the node stays, and stays away, in ms. */
export const guestMs = 15_000;

export class Guest {
  readonly #first: Node;
  readonly #start: () => Promise<Node>;
  #node: Promise<Node> | undefined;

  constructor(first: Node, start: () => Promise<Node>) {
    this.#first = first;
    this.#start = start;
  }

  async arrive(): Promise<void> {
    const node = await (this.#node = this.#start());
    await this.#first.connect(node.name);
    hostRooms(node);
  }

  async leave(): Promise<void> {
    // `arrive` has reported a start that failed.
    const [node] = await Promise.allSettled([this.#node]);
    if (node.status === "fulfilled") await node.value?.stop();
  }
}

export function guestMachine(guest: Guest): AnyStateMachine {
  return setup({
    types: { events: {} as { type: "start" | "stop" } },
    actors: {
      startNode: fromPromise(() => guest.arrive()),
      stopNode: fromPromise(() => guest.leave()),
    },
    delays: { away: guestMs, visit: guestMs },
  }).createMachine({
    id: "guest",
    description: "Starts and stops the node east, so that rooms move.",
    // After a restart of this actor, the node may still run.
    initial: "stopping",
    states: {
      stopped: {
        description: "The rooms run on the other nodes.",
        after: { away: "starting" },
        on: { start: "starting" },
      },
      starting: {
        description: "The node connects, and takes its share of the rooms.",
        invoke: { id: "startNode", src: "startNode", onDone: "running" },
      },
      running: {
        description: "The node has some of the rooms.",
        after: { visit: "stopping" },
        on: { stop: "stopping" },
      },
      stopping: {
        description: "The node hands its rooms over, if it runs.",
        invoke: { id: "stopNode", src: "stopNode", onDone: "stopped" },
      },
    },
  });
}
