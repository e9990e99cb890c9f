import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import * as v from "valibot";
import { board, edits } from "./board.ts";
import { nodeName } from "./here.ts";
import { edit, isName, point } from "./notes.ts";

interface Actors {
  board: ByKey<typeof board, { notes: number; colours: string }>;
}

export const node = await startNode<Actors>({
  name: nodeName,
  topologies: { boards: { multicast_if: "127.0.0.1" } }, // only this computer
  distribution: { cookie: process.env.COOKIE ?? "biscuit" },
  durable: { store: process.env.DATABASE_URL ?? "boards.db" },
});

node.host("board", board, {
  store: { everyMs: 1000 },
  idleMs: 60_000,
  index: {
    notes: ({ context }) => Object.keys(context.notes).length,
    colours: ({ context }) =>
      Object.values(context.notes).slice(0, 8).map((one) => one.colour).join(),
  },
});

/** The newest boards, as of their last saves. It loads none of them. */
export async function listBoards() {
  const { actors } = await node.list("board", { order: "newest", limit: 100 });
  return actors.map(({ key, fields }) => ({ key, ...fields }));
}

/** Believes the page. A real application checks a session here. */
function identify(request: Request): string | undefined {
  const header = request.headers.get("x-user") ?? "";
  const name = new URLSearchParams(header).get("name") ?? "";
  return isName(name) ? name : undefined;
}

export const api = serve(
  node,
  {
    board: {
      events: [...edits, "point"],
      accepts: v.variant("type", [edit, point]),
      authorize: ({ key, caller }) => isName(key) && { add: { by: caller } },
      presence: ({ caller }) => caller,
      view: ({ context: { notes, people, node } }) => ({ notes, people, node }),
    },
  },
  { identify, upgrade: Deno.upgradeWebSocket, socketHeaders: ["x-user"] },
);

export type Api = typeof api;
