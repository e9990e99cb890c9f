import process from "node:process";
import { setTimeout } from "node:timers";
import { api, node } from "./api.ts";

const server = Bun.serve({
  hostname: "127.0.0.1",
  idleTimeout: 60, // the default of 10 s cuts off slow calls
  fetch(request, server) {
    if (!request.url.endsWith("/api/socket")) return api(request);
    if (server.upgrade(request, { data: { request } })) return;
    return new Response(null, { status: 426 });
  },
  websocket: {
    data: {} as { request: Request; page?: ReturnType<typeof api.accept> },
    maxPayloadLength: 131_072,
    open: (ws) => void (ws.data.page = api.accept(ws, ws.data.request)),
    message: (ws, text) => ws.data.page?.message(text),
    close: (ws) => ws.data.page?.close(),
  },
});

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
api.close();
await new Promise((resolve) => {
  server.stop().then(resolve);
  setTimeout(resolve, 5_000).unref();
});
await node.stop();
setTimeout(() => process.exit(), 5_000).unref();
