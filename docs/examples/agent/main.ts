/**
 * A support agent in the browser. Open the printed address:
 *
 *     deno run -A docs/examples/agent/main.ts
 *
 * A script plays the model, unless `MODEL_URL` names an OpenAI-compatible API, such as `http://localhost:11434/v1`. Then
 * set `MODEL` to the model's name, and `MODEL_API_KEY` if it needs one. Conversations are in the SQLite file `agent.db`.
 * With the URL of a PostgreSQL database in `DATABASE_URL`, start as many replicas as you like, each with its `PORT`.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout } from "node:timers";
import { Hono } from "hono";

// Any bundler will do. It blocks, so it runs before the node starts.
const script = execFileSync(
  Deno.execPath(),
  ["bundle", "--quiet", "--minify", "--platform=browser", "page.tsx"],
  { cwd: import.meta.dirname, encoding: "utf8" },
);
const page = readFileSync(new URL("index.html", import.meta.url), "utf8");

const { api, node } = await import("./api.ts");

const app = new Hono();
app.get("/", (c) => c.html(page));
app.get(
  "/page.js",
  (c) => c.body(script, 200, { "content-type": "text/javascript" }),
);
app.all("/api/*", (c) => api(c.req.raw));

const port = Number(process.env.PORT ?? 3000);
const hostname = process.env.HOST ?? "127.0.0.1";
const server = Deno.serve({ hostname, port }, app.fetch);

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
// Pages move to another replica, and follow the answers that this one finishes from there.
api.close();
await new Promise((resolve) => {
  server.shutdown().then(resolve);
  setTimeout(resolve, 5_000).unref();
});
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
