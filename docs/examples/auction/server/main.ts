/** One node with its web server. README.md lists the environment variables. */
import { existsSync } from "node:fs";
import { createServer } from "node:http";
import process from "node:process";
import { setTimeout } from "node:timers";
import express from "express";
import { startNode } from "rookery";
import { WebSocketServer } from "ws";
import { type Actors, mount } from "./api.ts";
import { session } from "./session.ts";

const { HOST = "127.0.0.1", PORT = "3000", COOKIE, PEERS } = process.env;
const isDev = process.argv.includes("--dev");
if (!isDev && !existsSync("dist")) throw new Error("Run `npm run build` first");
if (PEERS && !COOKIE) throw new Error("Set COOKIE to connect to PEERS");

const node = await startNode<Actors>({
  name: process.env.NODE_NAME ?? `auction-${PORT}@127.0.0.1`,
  topologies: {}, // no discovery on the network
  ...(COOKIE &&
    { distribution: { cookie: COOKIE, connect: PEERS?.split(",") } }),
  durable: { store: process.env.DATABASE_URL ?? "auction.db" },
  recent_details: isDev, // the inspector can search what actors did
});
let api = mount(node);

const app = express();
const server = createServer(app);
app.use("/api", (request, response) => api.listener(request, response));
app.use("/session", session);
app.get("/readyz", (_, response) => {
  // Lots in memory keep running while the database is down.
  const isReady = node.health().blockers.every((b) => b === "durable/store");
  response.sendStatus(isReady ? 200 : 503);
});

if (isDev) {
  const port = Number(PORT) + 100, token = crypto.randomUUID();
  await node.reconfigureHttp({ port, inspector_token: token });
  console.log(`Inspector: http://127.0.0.1:${port}/#token=${token}`);
  const { hotReload } = await import("./hot_reload.ts");
  app.use(
    await hotReload(server, (mount) => {
      const previous = api;
      api = mount(node);
      previous.close();
    }),
  );
} else app.use(express.static("dist"));

const sockets = new WebSocketServer({ noServer: true, maxPayload: 131_072 });
server.on("upgrade", (request, socket, head) => {
  socket.on("error", () => socket.destroy());
  if (request.url === "/api/socket") {
    sockets.handleUpgrade(request, socket, head, api.accept);
  } else if (server.listenerCount("upgrade") === 1) socket.destroy();
});
server.listen(
  Number(PORT),
  HOST,
  () => console.log(`Open http://${HOST}:${PORT}`),
);

// Not `once`: under npm, Ctrl+C can arrive twice.
await new Promise((resolve) =>
  process.on("SIGINT", resolve).on("SIGTERM", resolve)
);
api.close(); // clients reconnect to other nodes
await new Promise((resolve) => {
  server.close(resolve);
  setTimeout(resolve, isDev ? 0 : 5_000).unref();
});
await node.stop(); // lots are saved or handed over, and payments finish
setTimeout(() => process.exit(), 5_000).unref();
