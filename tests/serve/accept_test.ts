// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import Fastify from "fastify";
import { room } from "./room.ts";

const socket = () => ({ send() {}, close() {} });

Deno.test("accept warns once without identify, unless the socket is public or has passed the middleware", async () => {
  const upgrade = () => ({ socket: socket(), response: new Response() });
  const headers = {
    upgrade: "websocket",
    connection: "upgrade",
    "sec-websocket-key": "a",
  };
  const counts = [];
  for (
    const options of [{}, { publicSocket: true }, { identify: () => "ann" }, {
      upgrade,
    }]
  ) {
    await using world = await room({ socket: true, ...options });
    const types: string[] = [];
    world.nodes[0]!.events.subscribe(({ type }) => types.push(type));
    for (const _ of "12") {
      const request = new Request("http://localhost/api/socket", { headers });
      if ("upgrade" in options) await world.apis[0](request);
      else world.apis[0].accept(socket(), request).close();
    }
    await world.pass(100);
    counts.push(types.filter((type) => type === "serve_warning").length);
  }
  assert.deepEqual(counts, [1, 0, 0, 0]);
});

Deno.test("accept takes a request of Fastify, and passes it to identify", async () => {
  const seen: string[] = [];
  await using world = await room({
    socket: true,
    identify: ({ url }: Request, { user }: any) => (seen.push(url, user), user),
  });
  const app = Fastify();
  app.get("/api/socket", (request) => {
    world.apis[0].accept(socket(), Object.assign(request, { user: "ann" }))
      .message('{"revision":4}');
    return "";
  });
  await app.inject("/api/socket");
  await world.pass(100);
  assert.deepEqual(seen, ["http://localhost/api/socket", "ann"]);
});
