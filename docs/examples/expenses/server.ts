/**
 * Expenses over HTTP, without a login:
 *
 *     deno run -A server.ts
 *
 * @module
 */
import process from "node:process";
import { setTimeout } from "node:timers";
import { Hono } from "hono";
import { ActorError } from "rookery";
import * as v from "valibot";
import { decide } from "./decide.ts";
import { node } from "./node.ts";

const claim = v.object({
  employee: v.string(),
  manager: v.string(),
  purpose: v.string(),
  cents: v.pipe(v.number(), v.safeInteger(), v.minValue(1)),
});

const app = new Hono().basePath("/expenses");
app.get("/", async (c) => {
  const { manager = "", after } = c.req.query();
  const where = { manager };
  return c.json(await node.list("expense", { state: "waiting", where, after }));
});
app.put("/:key", async (c) => {
  const { existed } = await node.actor("expense", c.req.param("key")).create(
    v.parse(claim, await c.req.json()),
  );
  return c.body(null, existed ? 200 : 201);
});
app.post("/:key/:type", async (c) => {
  const type = v.parse(v.picklist(["approve", "reject"]), c.req.param("type"));
  await decide(c.req.param("key"), type);
  return c.body(null, 202);
});
app.get("/:key/result", async (c) => {
  const expense = node.actor("expense", c.req.param("key"));
  return c.json(await expense.result({ timeoutMs: 60_000 }));
});
app.onError((error, c) => {
  const isInvalid = v.isValiError(error) || error instanceof SyntaxError;
  const isMissing = error instanceof ActorError && error.code === "noproc";
  return c.text(error.message, isInvalid ? 400 : isMissing ? 404 : 500);
});

const port = Number(process.env.PORT ?? 3000);
const server = Deno.serve({ hostname: "127.0.0.1", port }, app.fetch);

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await new Promise((resolve) => {
  server.shutdown().then(resolve);
  setTimeout(resolve, 5_000).unref();
});
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
