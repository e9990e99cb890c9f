import { connectOverlay } from "rookery";

const client = await connectOverlay({
  port: 6667, // the overlay's local_port; its port if it is unicast
  member_name: "printer",
  symmetric_key: "32 random characters, not a word",
  secret: "the printer's own",
});
const jobs = client.subscribe(["job"]);
client.publish("ready", [{ id: 1, type: "string", value: "tray 2" }]);
for await (const { fields } of jobs) console.log("Printing", fields[0]?.value);
