/**
 * The program whose actors are in the files of this folder: saves with wake-ups and outboxes, and receipts with the types of
 * their events. It runs on 6d8e0c79 and later releases.
 *
 * Don't change its machines: that would test a migration of a machine instead of one of Rookery.
 *
 * @module
 */
import { type ByKey, type Node, type NodeEvent, startNode } from "rookery";
import { refTo } from "rookery/durable";
import { assign, fromPromise, sendTo, setup } from "xstate";
import { minuteMs, worldAt } from "../bank.ts";

/** Of each pair, the first is durable and the second saved. The far ones have no host while the files are written. */
export const nearBoxes = ["safe", "tray"] as const;
export const farBoxes = ["farSafe", "farTray"] as const;

type Box = typeof nearBoxes[number] | typeof farBoxes[number];

let sort: () => Promise<void>;

const box = setup({
  types: {
    context: {} as { letters: readonly string[] },
    events: {} as { type: "put"; letter: string } | { type: "empty" },
  },
}).createMachine({
  context: { letters: [] },
  on: {
    put: {
      actions: assign({
        letters: ({ context, event }) => [...context.letters, event.letter],
      }),
    },
    empty: { actions: assign({ letters: [] }) },
  },
});

const clerk = setup({
  types: {
    events: {} as
      | { type: "post"; to: Box; key: string; letter: string }
      | { type: "nap" | "sleep" | "sort" | "ignored" },
  },
  actors: { sort: fromPromise(() => sort()) },
}).createMachine({
  initial: "idle",
  states: {
    idle: { on: { nap: "napping", sleep: "sleeping", sort: "sorting" } },
    napping: { after: { [2 * minuteMs]: "awake" } },
    sleeping: { after: { [60 * minuteMs]: "awake" } },
    sorting: { invoke: { src: "sort", onDone: "awake" } },
    awake: {},
  },
  on: {
    post: {
      actions: sendTo(
        ({ event }) => refTo(event.to, event.key),
        ({ event }) => ({ type: "put", letter: event.letter }),
      ),
    },
    ignored: { actions: () => {} },
  },
});

/** Both types have the same machine and keys. Each is named after the way in which its host ended. */
export const types = ["stopped", "killed"] as const;

type Type = typeof types[number];

export type Post = Node<
  Record<Type, ByKey<typeof clerk>> & Record<Box, ByKey<typeof box>>
>;

const saved = { store: { everyMs: 100 } };

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startPost(
  store: string,
  type: Type,
  dateMs: number,
  sortWith: () => Promise<void>,
  onEvent?: (event: NodeEvent) => void,
): Promise<Post> {
  sort = sortWith;
  const node: Post = await startNode(
    { topologies: {}, drain_ms: 5_000, durable: { store } },
    worldAt(dateMs),
    onEvent,
  );
  node.host(type, clerk, saved);
  hostBoxes(node, nearBoxes);
  return node;
}

export function hostBoxes(node: Post, [safe, tray]: readonly [Box, Box]): void {
  node.host(safe, box);
  node.host(tray, box, saved);
}
