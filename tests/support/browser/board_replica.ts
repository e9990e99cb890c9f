/**
 * A process that serves saved boards of 700 kB, on a socket if the client wants one. A token is valid while a file with its
 * name is in the folder. Arguments: that folder, the ports for HTTP and epmd, the node's name, and the names of its peers.
 *
 * @module
 */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import process from "node:process";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { WebSocketServer } from "ws";
import { assign, createMachine } from "xstate";

const [folder, port, epmd, name, ...peers] = Deno.args;

const noteOf = (n: number): string =>
  createHash("shake256", { outputLength: 750 }).update(`${n}`).digest("base64");

const board = createMachine({
  context: {
    notes: Array.from({ length: 700 }, (_, n) => noteOf(n)),
    edits: [] as number[],
  },
  on: {
    edit: {
      actions: assign(({ context: { notes, edits }, event: { n } }) => ({
        notes: notes.with(n * 37 % notes.length, noteOf(-n)),
        edits: [...edits, n],
      })),
    },
  },
});

const node = await startNode<{ board: ByKey<typeof board> }>({
  name: name!,
  topologies: {},
  distribution: {
    cookie: "biscuit",
    connect: peers,
    epmd_port: Number(epmd),
    down_after_ms: 60_000,
  },
  durable: { store: `${folder}/boards.db` },
});
node.host("board", board, { store: { everyMs: 1_000 } });

const isValid = ({ headers }: Request): boolean =>
  existsSync(`${folder}/token${Number(headers.get("authorization"))}`);

const api = serve(node, {
  board: {
    events: ["edit"],
    authorize: ({ request }) => isValid(request),
    view: ({ context }) => context,
  },
}, {
  socket: true,
  socketHeaders: ["authorization"],
  identify: (request: Request) => isValid(request) ? "ann" : undefined,
});

const server = createServer(api.listener).listen(Number(port), "127.0.0.1");
new WebSocketServer({ server }).on("connection", api.accept);

process.once("SIGTERM", async () => {
  api.close();
  await new Promise((resolve) => {
    server.close(resolve);
    setTimeout(resolve, 5_000);
  });
  await node.stop();
  process.exit();
});
