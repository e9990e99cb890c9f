/**
 * Loads the HTTP server, and what writes the file by which commands find it, when the first server starts. Most nodes have
 * none, and node:http and node:fs take 3 MB in Deno.
 *
 * @module
 */
import { tcpFailure } from "../tcp/failure.ts";
import type { StoredAccess, World } from "../world.ts";
import type { HttpListener, HttpNetwork } from "./world.ts";

type Parts =
  & typeof import("./server.ts")
  & typeof import("../local_access.ts");

let parts: Parts | undefined;

async function load(): Promise<Parts> {
  const loaded = await Promise.all([
    import("./server.ts"),
    import("../local_access.ts"),
  ]);
  return parts = { ...loaded[0], ...loaded[1] };
}

/** HTTP servers of this host. */
export const httpNetwork: HttpNetwork = {
  listen(options, handlers) {
    let listener: HttpListener | undefined;
    let isClosed = false;
    void (async () => {
      const { httpNetwork } = parts ?? await load();
      if (!isClosed) listener = httpNetwork.listen(options, handlers);
    })().catch((error) => {
      // For example, file descriptors have run out. The listener's machine tries again.
      const where = `${options.address}:${options.port}`;
      if (!isClosed) handlers.failed(tcpFailure("listen", where, error));
    });
    return {
      probe: (accepted) => listener?.probe(accepted),
      close() {
        isClosed = true;
        listener?.close();
      },
    };
  },
  settled: async () => await parts?.httpNetwork.settled(),
};

/** As `storeAccess` of `local_access.ts`. Only a server that listens calls this, so that is loaded. */
export const storeAccess: World["storeAccess"] = (
  access,
): StoredAccess | undefined => parts?.storeAccess(access);
