/**
 * A shared whiteboard. This starts one node, which saves its boards in SQLite:
 *
 *     deno run -A docs/examples/whiteboard/main.ts
 *
 * For a cluster, start three, each with a port of its own, and open any of them:
 *
 *     PORT=3001 DATABASE_URL=postgres://… deno run -A docs/examples/whiteboard/main.ts
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout } from "node:timers";
import { Hono } from "hono";
import { port } from "./here.ts";

// Any bundler will do. It blocks, so it runs before the node starts.
const script = execFileSync(
  Deno.execPath(),
  ["bundle", "--quiet", "--minify", "--platform=browser", "page/main.tsx"],
  { cwd: import.meta.dirname, encoding: "utf8" },
);
const page = readFileSync(new URL("page/index.html", import.meta.url), "utf8");
const style = readFileSync(new URL("page/style.css", import.meta.url), "utf8");

const { api, listBoards, node } = await import("./api.ts");

const app = new Hono();
app.get("/", (c) => c.html(page));
app.get(
  "/style.css",
  (c) => c.body(style, 200, { "content-type": "text/css" }),
);
app.get(
  "/page.js",
  (c) => c.body(script, 200, { "content-type": "text/javascript" }),
);
app.get("/boards", async (c) => c.json(await listBoards()));
app.all("/api/*", (c) => api(c.req.raw));
app.get("/readyz", (c) => c.body(null, node.health().isReady ? 200 : 503));

const hostname = process.env.HOST ?? "127.0.0.1";
const server = Deno.serve({ hostname, port }, app.fetch);

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
api.close();
await new Promise((resolve) => {
  server.shutdown().then(resolve);
  setTimeout(resolve, 5_000).unref();
});
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
