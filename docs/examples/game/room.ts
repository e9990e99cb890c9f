/**
 * One game: players walk on a board, and race for a coin that jumps every ten seconds.
 *
 * @module
 */
import { refTo } from "rookery/durable";
import type { PresenceEvent } from "rookery/serve";
import { assertEvent, assign, fromCallback, sendTo, setup } from "xstate";
import { nodeName } from "./here.ts";
import type { lobby } from "./lobby.ts";

/** Squares on each side of the board. */
const size = 9;

const directions = {
  up: { x: 0, y: -1 },
  down: { x: 0, y: 1 },
  left: { x: -1, y: 0 },
  right: { x: 1, y: 0 },
};

export type Direction = keyof typeof directions;

export interface Square {
  readonly x: number;
  readonly y: number;
}

interface Player extends Square {
  readonly name: string;
  readonly coins: number;
  readonly steps: number;
}

interface Game {
  readonly key: string;
  readonly players: readonly Player[];
  readonly coin: Square;
  /** The node that runs the room. */
  readonly node?: string;
}

export const room = setup({
  types: {
    input: {} as string,
    context: {} as Game,
    events: {} as
      | PresenceEvent
      | { type: "move"; direction: Direction; name?: string }
      | { type: "located"; node: string },
  },
  actors: {
    // A callback starts again on each node to which its room moves.
    locate: fromCallback(({ sendBack }) =>
      sendBack({ type: "located", node: nodeName })
    ),
  },
  guards: {
    hasPlayers: ({ context }) => context.players.length > 0,
    isEmpty: ({ context }) => context.players.length === 0,
  },
  actions: {
    movePlayer: assign(({ context: { players, coin }, event }) => {
      assertEvent(event, "move");
      const player = players.find(({ name }) => name === event.name);
      if (!player) return {};
      const moved = walk(player, event.direction, coin);
      return {
        players: players.map((one) => one === player ? moved : one),
        coin: moved.coins > player.coins ? anySquare() : coin,
      };
    }),
    seatPlayers: assign(({ context, event }) => {
      assertEvent(event, "rookery.presence");
      const players = event.present.map((name) =>
        context.players.find((one) => one.name === name) ??
          { name, ...anySquare(), coins: 0, steps: 0 }
      );
      return { players };
    }),
    noteNode: assign(({ event }) => {
      assertEvent(event, "located");
      return { node: event.node };
    }),
    hideCoin: assign({ coin: anySquare }),
    tellLobby: sendTo(refTo<typeof lobby>("lobby", "main"), ({ context }) => ({
      type: "report",
      room: context.key,
      players: context.players.length,
    })),
  },
}).createMachine({
  context: ({ input: key }) => ({ key, players: [], coin: anySquare() }),
  invoke: { id: "locate", src: "locate" },
  initial: "empty",
  states: {
    empty: { always: { guard: "hasPlayers", target: "playing" } },
    playing: {
      always: { guard: "isEmpty", target: "empty" },
      after: {
        10_000: {
          actions: ["hideCoin", "tellLobby"],
          target: "playing",
          reenter: true,
        },
      },
      on: { move: { actions: "movePlayer" } },
    },
  },
  on: {
    "rookery.presence": { actions: ["seatPlayers", "tellLobby"] },
    located: { actions: "noteNode" },
  },
});

/** A player who leaves the board at one edge returns at the other. */
function walk(player: Player, direction: Direction, coin: Square): Player {
  const x = (player.x + directions[direction].x + size) % size;
  const y = (player.y + directions[direction].y + size) % size;
  const coins = player.coins + Number(x === coin.x && y === coin.y);
  return { ...player, x, y, coins, steps: player.steps + 1 };
}

function anySquare(): Square {
  const any = () => Math.floor(Math.random() * size);
  return { x: any(), y: any() };
}
