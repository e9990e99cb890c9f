/**
 * A server for Bun with a long view. It prints its port, and a line for the first message that Bun drops on each socket.
 * At `/wrapped/socket`, it hides the result of `send`, as Hono does.
 *
 * @module
 */
// deno-lint-ignore-file no-explicit-any
import { startNode } from "rookery";
import { serve } from "rookery/serve";
import { createMachine } from "xstate";

const node = await startNode<any>({ topologies: {} });
node.host("room", createMachine({}), { store: false });
const view = () => ({ text: "x".repeat(400_000) });
const api = serve(
  node,
  { room: { events: [], authorize: () => true, view } },
  { socket: true, publicSocket: true, limits: { unreadBytes: 2 ** 28 } },
);
const { port } = (globalThis as any).Bun.serve({
  hostname: "127.0.0.1",
  port: 0,
  fetch: (request: Request, server: any) =>
    void server.upgrade(request, { data: { url: request.url } }),
  websocket: {
    open(ws: any) {
      const { url } = ws.data;
      let drops = 0;
      const send = (text: string) => {
        const result = ws.send(text);
        if (result === 0 && drops++ === 0) console.log("dropped");
        return url.includes("wrapped") ? undefined : result;
      };
      ws.data.page = api.accept(
        { send, close: () => ws.close() },
        new Request(url),
      );
    },
    message: (ws: any, data: unknown) => ws.data.page.message(data),
    close: (ws: any) => ws.data.page.close(),
  },
});
console.log(`${port}`);
