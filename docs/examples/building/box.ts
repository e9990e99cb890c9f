// One computer of the building. Any box can run the rooms; the one named "hub" also has the alarm and the journal.
import { createServer } from "node:http";
import process from "node:process";
import { nodeOf } from "rookery";
import { serve } from "rookery/serve";
import { panel } from "./shared/hardware.ts";
import { alarm, room, rooms } from "./shared/machines.ts";
import { type Actors, name, node, stopOnSignal } from "./cluster.ts";
import { board, journal, sensors } from "./machines.ts";

const wired = room.provide({
  actions: {
    lamp: ({ context, self }, { value }) =>
      nodeOf<Actors>(self).actor(`device:${context.id}-lamp`)
        .ask({ type: "set", value })
        .catch((error) => console.error(error.message)),
  },
  actors: { sensors },
});
node.host("room", wired, { store: false, input: (id) => ({ id }) });
for (const id of rooms) node.actor("room", id).subscribe(() => {}); // keeps each room running
node.host("board", board, { store: false, singleton: "main" });
if (name === "hub") {
  node.host("alarm", alarm);
  node.host("journal", journal);
}

const open = { events: [], authorize: () => true };
export const api = serve(node, {
  room: { ...open, view: ({ value }) => ({ value }) },
  alarm: { ...open, view: ({ context }) => ({ context }) },
  board: { ...open, view: ({ context }) => ({ context }) },
  "device:hall-lamp": {
    ...open,
    spawned: true,
    events: ["set"],
    view: { snapshot: () => ({}), replies: { set: (value) => value } },
  },
});
const page = panel();
const server = createServer((request, response) =>
  (request.url!.startsWith("/api") ? api.listener : page)(request, response)
).listen(3000, process.env.PANEL ?? "127.0.0.1"); // the panel has no login
await stopOnSignal(() => {
  api.close();
  server.close();
});
