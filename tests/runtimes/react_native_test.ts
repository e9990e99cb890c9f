/**
 * The client with the globals of React Native, which also lacks what Safari 16.4 and pages without TLS lack.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { type ByKey, startNode } from "rookery";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { room } from "../serve/room.ts";

const counter = createMachine({
  context: { count: 0 },
  on: {
    add: { actions: assign({ count: ({ context }) => context.count + 1 }) },
  },
});

Deno.test("an app calls, subscribes, edits, times out and aborts", async () => {
  await using node = await startNode<{ counter: ByKey<typeof counter> }>({
    topologies: {},
    warnings: false,
  });
  node.host("counter", counter, { store: false });
  const api = serve(
    node,
    {
      counter: {
        events: ["add"],
        authorize: () => true,
        view: ({ context }) => context,
      },
    },
    { upgrade: Deno.upgradeWebSocket, identify: () => "ann" },
  );
  await using server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    // The guide's servers for Node and Bun compare the whole path.
    (request) =>
      request.url.endsWith("/")
        ? new Response(null, { status: 404 })
        : api(request),
  );
  const app = fileURLToPath(new URL("react_native_app.ts", import.meta.url));
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--allow-net",
      app,
      `http://127.0.0.1:${server.addr.port}/api`,
    ],
    stderr: "inherit",
  }).output();
  api.close();
  assert.deepEqual(JSON.parse(new TextDecoder().decode(stdout)), {
    asked: [1, 2, 3],
    shown: [3, 4],
    failures: ["timeout", "AbortError", "closed"],
  });
});

async function buffered(
  _: string,
  pass: () => Promise<Response>,
): Promise<Response> {
  const response = await pass(), text = await response.text();
  const { ok, status, headers } = response;
  return { ok, status, headers, text: () => Promise.resolve(text) } as Response;
}

Deno.test("a client whose fetch can't stream finds the socket soon after each outage", async () => {
  await using world = await room({ socket: true, publicSocket: true });
  const Socket = world.socketClass();
  let socket: EventTarget | undefined;
  const page = world.page({
    WebSocket: function (): EventTarget {
      socket = new Socket();
      if (world.network !== buffered) queueMicrotask(cut);
      return socket!;
    },
  });
  const cut = () => socket?.dispatchEvent(new Event("close"));
  page.subscribe({});
  for (const moves of [1, 2]) {
    world.network = () => Promise.reject(new TypeError("offline"));
    cut();
    await world.pass(5_000);
    world.own.send({ type: "move" });
    world.network = buffered;
    await world.pass(4_000);
    assert.equal(page.getSnapshot()?.moves, moves);
    // After this time, the backoff starts small again.
    await world.pass(20_000);
  }
});

Deno.test("without a socket, such a client says that it needs one", async () => {
  await using world = await room();
  world.network = buffered;
  world.page({ WebSocket: world.socketClass() }).subscribe({});
  await world.pass(26_000);
  assert.match(
    world.clients[0].connection.getSnapshot().error.message,
    /need a WebSocket/,
  );
});
