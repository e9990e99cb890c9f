/**
 * Expenses in the browser. Open the printed address in two tabs:
 *
 *     deno run -A main.ts
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import process from "node:process";
import { setTimeout } from "node:timers";
import { Hono } from "hono";

// Any bundler will do. It blocks, so it runs before the node starts.
const script = execFileSync(Deno.execPath(), [
  "bundle",
  "--quiet",
  "--minify",
  "--platform=browser",
  "page.tsx",
], {
  cwd: import.meta.dirname,
  encoding: "utf8",
});
const page = readFileSync(new URL("index.html", import.meta.url), "utf8");

const { node } = await import("../node.ts");
const { api, identify } = await import("./api.ts");

const app = new Hono();
app.get("/", (c) => c.html(page));
app.get(
  "/page.js",
  (c) => c.body(script, 200, { "content-type": "text/javascript" }),
);
app.all("/api/*", (c) => api(c.req.raw));
app.get("/keys", async (c) => {
  const user = identify(c.req.raw);
  if (!user) return c.body(null, 401);
  // A list returns only the newest 100, so those that wait for this manager are listed separately.
  const order = "newest";
  const lists = await Promise.all([
    node.list("expense", { where: { employee: user }, order }),
    node.list("expense", { where: { manager: user }, order }),
    node.list("expense", { where: { manager: user }, state: "waiting", order }),
  ]);
  return c.json([
    ...new Set(lists.flatMap(({ actors }) => actors.map(({ key }) => key))),
  ]);
});

const port = Number(process.env.PORT ?? 3000);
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
