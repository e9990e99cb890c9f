/**
 * A small HTTP server for tools on this computer. It doesn't keep the program running.
 *
 * @module
 */
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";

/** Listens on 127.0.0.1. Port 0 means any free port. */
export async function serveLocally(
  listener: (request: object, response: object) => void,
  port: number,
): Promise<{ readonly server: Server; readonly port: number }> {
  const server = createServer(listener);
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen({ host: "127.0.0.1", port, exclusive: port === 0 }, resolve);
  });
  server.unref();
  return { server, port: (server.address() as AddressInfo).port };
}
