/** For development: Vite serves the frontend, and reloads api.ts when it or one of its imports changes. */
import type { Server } from "node:http";
import { type Connect, createServer } from "vite";
import type { mount } from "./api.ts";

export async function hotReload(
  server: Server,
  remount: (changed: typeof mount) => void,
): Promise<Connect.Server> {
  const vite = await createServer({
    clearScreen: false,
    server: {
      middlewareMode: true,
      hmr: { server },
      watch: { ignored: "**/*.db*" },
    },
    plugins: [{
      name: "remount",
      async hotUpdate({ modules, read }) {
        if (this.environment.name !== "ssr" || modules.length === 0) return;
        try {
          await read(); // waits for the editor to finish writing
          remount((await vite.ssrLoadModule("/server/api.ts")).mount);
          console.log("Reloaded the machines");
        } catch (error) {
          console.error(`Cannot reload the machines: ${error}`);
        }
        return [];
      },
    }],
  });
  await vite.ssrLoadModule("/server/api.ts"); // so that Vite knows its imports
  return vite.middlewares;
}
