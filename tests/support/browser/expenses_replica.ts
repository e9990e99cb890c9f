/**
 * Runs the web server of the expenses example. If the file in its argument exists, it removes it, and ends by `kill -9` at
 * the worst moment of the next batch: its event is stored, and the response hasn't left.
 *
 * @module
 */
import { existsSync } from "node:fs";

const { serve, args: [trigger] } = Deno;
Object.defineProperty(Deno, "serve", {
  value: (
    options: Deno.ServeTcpOptions,
    handle: (request: Request) => Promise<Response>,
  ) =>
    serve(options, async (request) => {
      const response = await handle(request);
      if (request.url.endsWith("/events") && existsSync(trigger!)) {
        await response.text();
        Deno.removeSync(trigger!);
        Deno.kill(Deno.pid, "SIGKILL");
      }
      return response;
    }),
});
await import("../../../docs/examples/expenses/web/main.ts");
