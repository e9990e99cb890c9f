/**
 * The program whose actors are in the files of this folder: saved actors. It runs on bfd22e3f and later releases.
 *
 * Don't change its machine: that would test a migration of the machine instead of one of Rookery.
 *
 * @module
 */
import {
  type ByKey,
  type Node,
  type NodeEvent,
  type Reply,
  reply,
  startNode,
} from "rookery";
import { type PresenceEvent, serve } from "rookery/serve";
import { assign, forwardTo, fromPromise, setup } from "xstate";
import { worldAt } from "../bank.ts";

interface Vote {
  readonly type: "vote";
  readonly reply: Reply<number>;
}

interface Board {
  readonly notes: readonly unknown[];
  readonly present: readonly string[];
  readonly lockMs: number;
  readonly waiter?: Reply<string> | undefined;
}

let print: () => Promise<string>;

const poll = setup({ types: { events: {} as Vote } }).createMachine({
  context: { votes: 0 },
  on: {
    vote: {
      actions: [
        assign({ votes: ({ context }) => context.votes + 1 }),
        reply(({ context }) => context.votes),
      ],
    },
  },
});

const board = setup({
  types: {
    context: {} as Board,
    events: {} as
      | { type: "add"; note: unknown }
      | { type: "lock"; ms: number }
      | { type: "wait"; reply: Reply<string> }
      | { type: "release" | "print" | "close" }
      | Vote
      | PresenceEvent,
  },
  actors: { poll, print: fromPromise(() => print()) },
  delays: { lock: ({ context }) => context.lockMs },
}).createMachine({
  id: "board",
  context: { notes: [], present: [], lockMs: 0 },
  invoke: { id: "poll", src: "poll" },
  initial: "open",
  states: {
    open: {
      on: {
        lock: {
          target: "locked",
          actions: assign({ lockMs: ({ event }) => event.ms }),
        },
        print: "printing",
        close: "closed",
      },
    },
    locked: { after: { lock: "unlocked" } },
    unlocked: {},
    printing: {
      invoke: {
        src: "print",
        onDone: {
          target: "printed",
          actions: assign({ notes: ({ event }) => [event.output] }),
        },
      },
    },
    printed: {},
    closed: { type: "final" },
  },
  on: {
    add: {
      actions: assign({
        notes: ({ context, event }) => [...context.notes, event.note],
      }),
    },
    vote: { actions: forwardTo("poll") },
    wait: { actions: assign(({ event }) => ({ waiter: event.reply })) },
    release: {
      actions: [
        ({ context }) => void context.waiter!("released"),
        assign({ waiter: undefined, notes: ["released"] }),
      ],
    },
    "rookery.presence": {
      actions: assign({ present: ({ event }) => event.present }),
    },
  },
});

/** Both types have the same machine and keys. Each is named after the way in which its host ended. */
export const types = ["stopped", "killed"] as const;

export type Type = typeof types[number];

export type Studio = Node<Record<Type, ByKey<typeof board, { notes: number }>>>;

/** Starts a node without a network, whose date is `dateMs` now. Only one may run at a time. */
export async function startStudio(
  store: string,
  type: Type,
  dateMs: number,
  printWith: () => Promise<string>,
  onEvent?: (event: NodeEvent) => void,
): Promise<Studio> {
  print = printWith;
  const node: Studio = await startNode(
    { topologies: {}, drain_ms: 5_000, durable: { store } },
    worldAt(dateMs),
    onEvent,
  );
  node.host(type, board, {
    store: { everyMs: 100 },
    index: { notes: ({ context }) => context.notes.length },
  });
  return node;
}

/** Serves the boards to clients, who are all the user `ada`. */
export function serveStudio(
  node: Studio,
): (request: Request) => Promise<Response> {
  const exposed = {
    events: ["add"],
    authorize: () => true,
    presence: () => "ada",
    view: () => ({}),
  } as const;
  return serve(
    node,
    { stopped: exposed, killed: exposed },
    { batches: true, identify: () => "ada" },
  );
}
