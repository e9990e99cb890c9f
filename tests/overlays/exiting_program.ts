/** Publishes an event in its first moment, and exits with 7. Its socket leads nowhere. */
import process from "node:process";
import { defineOverlay, startNode } from "rookery";
import { realWorld } from "../../src/ports/real_world.ts";

const world = realWorld(), ip = "127.0.0.1";
const shop = { symmetric_key: "k", ip, port: 6666, racks: { default: [ip] } };
const node = await startNode(
  { topologies: {}, overlays: { shop } },
  {
    ...world,
    udp: {
      open({ address, port }, { bound }) {
        queueMicrotask(() => bound({ address, port }));
        return { send() {}, rejoin() {}, close() {} };
      },
    },
  },
);
defineOverlay("shop").via(node).publish({ type: "price" });
process.exit(7);
