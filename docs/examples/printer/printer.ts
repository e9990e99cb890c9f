import process from "node:process";
import { setTimeout } from "node:timers";
import { connectOverlay } from "rookery";
import { office } from "./events.ts";

const client = await connectOverlay({
  port: 6667, // the overlay's local_port; its port if it is unicast
  member_name: "printer",
  symmetric_key: "open sesame",
});
office.via(client).on("job", ({ file }) => console.log("Printing", file));
office.via(client).publish({ type: "ready", tray: 2 });

await new Promise((stop) => process.on("SIGINT", stop).on("SIGTERM", stop));
await client.close();
setTimeout(() => process.exit(), 5_000).unref();
