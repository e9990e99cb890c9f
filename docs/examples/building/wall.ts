import { connect } from "rookery/client";
import { rooms } from "./shared/machines.ts";
import { onButton, show } from "./shared/screen.ts";
import type { api } from "./box.ts";

const client = connect<typeof api>("/api");
client.connection.subscribe(({ status }) => show({ status }));
client.actor("board", "main").subscribe((board) => {
  if (!board) return;
  const { last, online } = board.context;
  for (const name in last) {
    show({ [name.replace("device:", "value/")]: last[name]?.value });
    show({ [name.replace("device:", "online/")]: online.includes(name) });
  }
});
client.actor("alarm", "main").subscribe((alarm) =>
  show({ alarm: alarm?.context.seen })
);
for (const id of rooms) {
  client.actor("room", id).subscribe((room) =>
    show({ [`room/${id}`]: room?.value })
  );
}
onButton(() => client.actor("device:hall-lamp").ask({ type: "set", value: 0 }));
