/**
 * A node with a multicast overlay and an HTTP server, for `rest_bench.ts`:
 * `rest_node.ts <port> <http port> <password> <token>`. Prints `ready`.
 *
 * @module
 */
import { startNode } from "../../mod.ts";

const [port, httpPort, password, token] = Deno.args as [
  string,
  string,
  string,
  string,
];
const node = await startNode({
  name: "bench@127.0.0.1",
  topologies: {},
  overlays: {
    bench: {
      member_name: "bench-node",
      port: Number(port),
      symmetric_key: "bench",
      secret: "bench-secret",
      // Keeps the members although they are silent.
      quarantine_after: 3_600,
      multicast: { ip: "239.255.77.1", local_iface_address: "127.0.0.1" },
    },
  },
  http: {
    port: Number(httpPort),
    superuser: { username: "bench", password },
    read_token: token,
  },
});
Deno.addSignalListener("SIGTERM", async () => {
  await node.stop();
  Deno.exit(0);
});
console.log("ready");
