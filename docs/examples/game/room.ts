/**
 * One game: players walk on a board, and race for a coin that jumps every ten seconds.
 *
 * @module
 */
import { refTo } from "rookery/durable";
import type { PresenceEvent } from "rookery/serve";
import { assign, sendTo, setup } from "xstate";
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

export const room = setup({
  types: {
    input: {} as string,
    context: {} as { key: string; players: readonly Player[]; coin: Square },
    events: {} as
      | PresenceEvent
      | { type: "move"; direction: Direction; name?: string },
  },
  actions: {
    hideCoin: assign({ coin: anySquare }),
    tellLobby: sendTo(refTo<typeof lobby>("lobby", "main"), ({ context }) => ({
      type: "report",
      room: context.key,
      players: context.players.length,
    })),
  },
}).createMachine({
  context: ({ input: key }) => ({ key, players: [], coin: anySquare() }),
  initial: "empty",
  states: {
    empty: {
      always: {
        guard: ({ context }) => context.players.length > 0,
        target: "playing",
      },
    },
    playing: {
      always: {
        guard: ({ context }) => context.players.length === 0,
        target: "empty",
      },
      after: {
        10_000: {
          actions: ["hideCoin", "tellLobby"],
          target: "playing",
          reenter: true,
        },
      },
      on: {
        move: {
          actions: assign(({ context: { players, coin }, event }) => {
            const player = players.find(({ name }) => name === event.name);
            if (!player) return {};
            const moved = walk(player, event.direction, coin);
            return {
              players: players.map((one) => one === player ? moved : one),
              coin: moved.coins > player.coins ? anySquare() : coin,
            };
          }),
        },
      },
    },
  },
  on: {
    "rookery.presence": {
      actions: [
        assign({
          players: ({ context, event }) =>
            event.present.map((name) =>
              context.players.find((one) => one.name === name) ??
                { name, ...anySquare(), coins: 0, steps: 0 }
            ),
        }),
        "tellLobby",
      ],
    },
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
