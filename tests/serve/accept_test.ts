// deno-lint-ignore-file no-explicit-any
import assert from "node:assert/strict";
import Fastify from "fastify";
import { serve } from "rookery/serve";
import { room } from "./room.ts";

const socket = () => ({ send() {}, close() {} });

Deno.test("a socket needs identify, unless the program says that it is public", async () => {
  await using world = await room();
  const node = world.nodes[0]!, errors: unknown[] = [];
  assert.throws(
    () => serve(node, {}, { socket: true }),
    /socket: needs identify.*publicSocket: true/,
  );
  serve(node, {}, { socket: true, publicSocket: true });
  serve(node, {}, { socket: true, identify: () => "ann" });
  // Middleware guards `upgrade`, but not `accept`.
  const api: any = serve(
    node,
    {},
    {
      upgrade: () => assert.fail(),
      onError: (error) => void errors.push(error),
    },
  );
  let isClosed = false;
  api.accept(
    { send: () => assert.fail(), close: () => isClosed = true },
    new Request("http://localhost/api/socket"),
  );
  assert.match(String(errors), /pass socket: true/);
  assert.ok(isClosed);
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
