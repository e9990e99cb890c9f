import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import * as v from "valibot";
import { nodeName } from "./here.ts";
import { lobby } from "./lobby.ts";
import { room } from "./room.ts";

interface Actors {
  lobby: ByKey<typeof lobby>;
  room: ByKey<typeof room>;
}

export const node = await startNode<Actors>({
  name: nodeName,
  topologies: { game: { multicast_if: "127.0.0.1" } }, // only this computer
  distribution: { cookie: process.env.COOKIE ?? "biscuit" },
});
node.host("lobby", lobby, { store: false, singleton: "main" });
node.host("room", room, { store: false, idleMs: 60_000, input: (key) => key });

/** Believes the page. A real game checks a session here. */
function identify(request: Request): string | undefined {
  return request.headers.get("x-player")?.match(/^\w{1,12}$/)?.[0];
}

export const api = serve(
  node,
  {
    lobby: {
      events: [],
      authorize: ({ key }) => key === "main",
      view: ({ context }) => ({ rooms: context.rooms }),
    },
    room: {
      events: ["move"],
      accepts: v.object({
        type: v.literal("move"),
        direction: v.picklist(["up", "down", "left", "right"]),
      }),
      authorize: ({ key, caller }) =>
        /^\w{1,12}$/.test(key) && { add: { name: caller } },
      presence: ({ caller }) => caller,
      view: ({ context: { players, coin, node } }) => ({ players, coin, node }),
    },
  },
  { identify, upgrade: Deno.upgradeWebSocket, socketHeaders: ["x-player"] },
);

export type Api = typeof api;
