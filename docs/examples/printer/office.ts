import { startNode } from "rookery";

const node = await startNode({ topologies: {} });
await node.overlays.add("office", {
  port: 6666,
  symmetric_key: "32 random characters, not a word",
  multicast: { ip: "239.255.1.1", local_iface_address: "127.0.0.1" },
});
console.log("The overlay runs. Press Ctrl+C to stop it.");
for await (const { fields } of node.overlays.subscribe("office", ["ready"])) {
  console.log("A printer is ready:", fields[0]?.value);
  node.overlays.publish("office", "job", [
    { id: 1, type: "string", value: "invoice.pdf" },
  ]);
}
