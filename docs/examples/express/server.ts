import process from "node:process";
import { setInterval, setTimeout } from "node:timers";
import express from "express";
import { startNode } from "rookery";
import { inspectSystem } from "rookery/inspector";
import type { Actors } from "../counter/counter.ts";

const node = await startNode<Actors>({
  name: "web@127.0.0.1",
  topologies: {}, // no discovery on the network
  distribution: { cookie: process.env.COOKIE!, connect: ["host@127.0.0.1"] },
});
const counter = node.actor("counter");
const token = crypto.randomUUID();
const inspector = inspectSystem(node.root, { token });

const app = express();
app.use("/inspector", inspector.listener);
app.get("/count", async (_request, response) => {
  response.json(await counter.ask({ type: "get" }));
});
app.post("/count/:n", (request, response) => {
  counter.send({ type: "add", n: Number(request.params.n) });
  response.sendStatus(202);
});
const server = app.listen(3000, "127.0.0.1", () => {
  console.log(`http://localhost:3000/inspector#token=${token}`);
});

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
// An open inspector page would keep its connection, and delay the shutdown.
inspector.close();
setInterval(() => server.closeIdleConnections(), 100).unref();
await new Promise((resolve) => {
  server.close(resolve);
  setTimeout(resolve, 5_000).unref();
});
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
