/**
 * Sockets end where a runtime would keep them: after Bun has dropped a message, and while Deno waits for a silent peer.
 *
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createConnection } from "node:net";
import { startNode } from "rookery";
import { serve } from "rookery/serve";
import { WebSocket } from "ws";
import { eventually } from "../support/eventually.ts";
import { needs, whereIs } from "../support/needs.ts";
import { bundle } from "./bundle.ts";

Deno.test({
  name: "a message that Bun drops ends the socket, also behind a wrapper",
  ignore: needs("bun"),
}, async () => {
  await using bundles = await bundle(["tests/runtimes/dropping_server.ts"]);
  await using server = new Deno.Command(whereIs("bun")!, {
    args: [
      "--no-install",
      `${bundles.folder}/tests/runtimes/dropping_server.js`,
    ],
    stdout: "piped",
  }).spawn();
  const lines = server.stdout.pipeThrough(new TextDecoderStream()).getReader();
  const port = Number((await lines.read()).value);
  for (const path of ["plain", "wrapped"]) {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/${path}/socket`);
    const read = (id: number) =>
      socket.send(JSON.stringify([id, "snapshot", { type: "room", key: "1" }]));
    // Bun may reset the connection.
    socket.on("error", () => {});
    await once(socket, "message");
    socket.send('{"revision":4}');
    await once(socket, "message");
    socket.on(
      "message",
      (data: Uint8Array) => data.length < 10 && socket.send(`${data}`),
    );
    socket.pause();
    for (let id = 1; id <= 100; id++) read(id);
    assert.equal((await lines.read()).value, "dropped\n");
    socket.resume();
    await eventually(() =>
      Promise.resolve(assert.equal(socket.readyState, WebSocket.CLOSED))
    );
  }
  await lines.cancel();
});

Deno.test("on Deno, the connection of a silent socket ends, and makes room for another", async () => {
  await using node = await startNode({ topologies: {} });
  const api = serve(
    node,
    {},
    {
      upgrade: (request) => Deno.upgradeWebSocket(request, { idleTimeout: 2 }),
      limits: { greetingMs: 10, streams: 1 },
    },
  );
  await using server = Deno.serve({
    hostname: "127.0.0.1",
    port: 0,
    onListen() {},
  }, api);
  const head = [
    "GET /api/socket HTTP/1.1",
    "host: localhost",
    "upgrade: websocket",
    "connection: upgrade",
    "sec-websocket-version: 13",
    `sec-websocket-key: ${btoa("0123456789abcdef")}`,
  ];
  for (const _ of "12") {
    const peer = createConnection(server.addr.port, "127.0.0.1");
    peer.write(`${head.join("\r\n")}\r\n\r\n`);
    assert.match(String(await once(peer, "data")), / 101 /);
    await eventually(() => Promise.resolve(assert(peer.destroyed)));
  }
});
