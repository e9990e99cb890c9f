/**
 * The inspector's page, in a frame of the tour. The nodes in the tour's worker answer it in place of a server.
 *
 * @module
 */
import { server } from "../../../src/inspector/page/server.ts";
import type { ClusterClient } from "./cluster_client.ts";
import { localFetch } from "./local_fetch.ts";
import { LocalStream } from "./local_stream.ts";

/** What the page around this one offers. */
export interface TourWindow {
  tourCluster?: ClusterClient;
}

const { tourCluster } = globalThis.parent as unknown as TourWindow;
if (tourCluster) {
  server.fetch = (address, init) => localFetch(tourCluster, address, init);
  server.openStream = (address) => new LocalStream(server.fetch, address);
}
await import("../../../src/inspector/page/main.tsx");
