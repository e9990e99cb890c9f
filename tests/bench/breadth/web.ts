/**
 * REST and the browser client, beside a bare `node:http` server with plain XState. Client and server share the process.
 *
 * @module
 */
import { createServer } from "node:http";
import process from "node:process";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { createActor } from "xstate";
import { counter, paired, records, secret } from "./paired.ts";

const machine = counter("hosted"),
  plain = createActor(counter("plain")).start();
createServer((request, response) => {
  let text = "";
  request.setEncoding("utf8").on("data", (part) => text += part).on(
    "end",
    () => {
      plain.send(JSON.parse(text));
      response.end(JSON.stringify(plain.getSnapshot().context.n));
    },
  );
}).listen(7002, "127.0.0.1");

const node = await startNode({
  topologies: {},
  http: { port: 7003, superuser: { username: "root", password: secret } },
});
node.spawn("counter", machine);
node.host("room", machine, { store: false });
const api = serve(node, {
  room: {
    events: ["put"],
    authorize: () => true,
    view: ({ context }) => context,
  },
});
createServer(api.listener).listen(7004, "127.0.0.1");
const client = connect("http://127.0.0.1:7004/api");

async function post(url: string, event: object): Promise<unknown> {
  const response = await fetch(url, {
    method: "POST",
    body: JSON.stringify(event),
    headers: { authorization: `Basic ${btoa(`root:${secret}`)}` },
  });
  if (!response.ok) throw new Error(await response.text());
  return await response.json();
}

const loads = [["tiny", 1, 150], ["50 kB of JSON", records(5e4), 30]] as const;
for (const [title, data, count] of loads) {
  const put = { type: "put", data };
  await paired(`HTTP, ${title}`, count, {
    "node:http": () => post("http://127.0.0.1:7002/", put),
    REST: () => post("http://127.0.0.1:7003/v1/actors/counter/ask", put),
    client: () => client.actor("room", "1").ask(put),
  });
}
process.exit();
