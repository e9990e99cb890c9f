/**
 * `serve` behind real servers and their usual middleware, over sockets.
 *
 * @module
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import http2 from "node:http2";
import net, { type AddressInfo } from "node:net";
import { json } from "node:stream/consumers";
import fastifyCookie from "@fastify/cookie";
import fastifyCors from "@fastify/cors";
import { getRequestListener } from "@hono/node-server";
import compression from "compression";
import cookieParser from "cookie-parser";
import express from "express";
import Fastify, { type FastifyInstance } from "fastify";
import { Hono } from "hono";
import { cors } from "hono/cors";
import { startNode } from "rookery";
import { connect } from "rookery/client";
import { MemoryStore } from "rookery/durable";
import type { ServeOptions } from "rookery/serve";
import { account } from "../support/account.ts";
import { accounts, type Actors, type Api, deposit } from "./world.ts";

type Mount = (api: Api) => Server | Promise<Server>;

const inExpress = (...middleware: unknown[]): Mount => (api) =>
  createServer(
    express().set("env", "test").use(middleware).use("/api", api.listener),
  );

const inHono = (app: () => Hono): Mount => (api) =>
  createServer(getRequestListener(
    app().all("/api/*", (c) => api(c.req.raw, c)).fetch,
    { overrideGlobalObjects: false },
  ));

const inFastify =
  (route: (app: FastifyInstance, api: Api) => unknown): Mount =>
  async (
    api,
  ) => {
    const app = Fastify();
    await app.register(fastifyCookie).register(fastifyCors);
    route(app, api);
    await app.ready();
    return app.server;
  };

const servers: Record<string, Mount> = {
  "node:http": (api) => createServer(api.listener),
  "Express with JSON, cookies and compression": inExpress(
    compression({ threshold: 0 }),
    cookieParser(),
    express.urlencoded(),
    express.json({ limit: "1mb" }),
  ),
  "Express with raw bodies": inExpress(
    express.raw({ type: "*/*", limit: "1mb" }),
  ),
  "Express with a logger that listens to the body": inExpress(
    (request: net.Socket, _: unknown, next: () => void) => {
      request.on("data", () => {});
      next();
    },
  ),
  "Express with a logger that listens to the body as text": inExpress(
    (request: net.Socket, _: unknown, next: () => void) => {
      request.setEncoding("utf8").on("data", () => {});
      next();
    },
  ),
  "Express with bodies as text": inExpress(
    express.text({ type: "*/*", limit: "1mb" }),
  ),
  "Fastify with cookies and CORS": inFastify((app, api) =>
    app.all("/api/*", api.listener)
  ),
  "Hono with CORS": inHono(() => new Hono().use(cors())),
  "Hono with a logger that reads the body": inHono(() =>
    new Hono().use((c, next) => c.req.json().then(next, next))
  ),
};

async function started(
  mount: Mount,
  options: ServeOptions<string> = {},
  changes: object = {},
) {
  const node = await startNode<Actors>({
    topologies: {},
    durable: { store: new MemoryStore() },
  });
  node.host("account", account);
  const errors: unknown[] = [];
  const server = await mount(
    accounts(
      node,
      { onError: (error) => errors.push(error), ...options },
      changes,
    ),
  );
  const sockets: net.Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  const url = `http://127.0.0.1:${port}/api`;
  return {
    node,
    errors,
    port,
    url,
    /** Sends a deposit with this text as a further field, and returns the status. */
    async post(field: string, isChunked = false): Promise<number> {
      const text =
        `{"type":"account","key":"1","event":{"type":"deposit","cents":1,"x":${field}}}`;
      const response = await fetch(`${url}/send`, {
        method: "POST",
        headers: { user: "ann", "content-type": "application/json" },
        body: isChunked ? new Blob([text]).stream() : text,
        ...{ duplex: "half" },
      });
      await response.arrayBuffer();
      return response.status;
    },
    async [Symbol.asyncDispose]() {
      await node.stop();
      const closed = once(server, "close");
      server.close();
      for (const socket of sockets) socket.destroy();
      await closed;
    },
  };
}

for (const [name, mount] of Object.entries(servers)) {
  Deno.test(`${name}: calls and streams work, and bodies get the same checks`, async () => {
    await using site = await started(mount, { limits: { streams: 1 } });
    // The second client gets its stream only if the server has noticed that the first has left.
    for (const key of ["first", "second"]) {
      const client = connect<Api>(site.url, { headers: { user: "ann" } });
      using _ = { [Symbol.dispose]: client.close };
      const actor = client.actor("account", key),
        text = "<b>é\n\ndata: 🐦\u2028";
      await actor.create({});
      const noted = new Promise((resolve) => actor.on("noted", resolve));
      await actor.waitFor(() => true);
      await actor.send({ type: "note", text });
      assert.deepEqual(await noted, { type: "noted", text });
      await assert.rejects(
        actor.send({ type: "note", text: "x".repeat(8_000_000) }),
        { code: "invalid", isUncertain: false },
      );
    }
    for (
      const field of [
        "1e999",
        '{"__proto__":{}}',
        '{"$":"actor"}',
        "[".repeat(20_000) + "]".repeat(20_000),
        "{",
      ]
    ) assert.equal(await site.post(field), 400, field.slice(0, 20));
    assert.equal(await site.post("1", true), 200);
    assert.equal(await site.post(`"${"é".repeat(70_000)}"`, true), 413);
    const { context } = await site.node.actor("account", "1").snapshot();
    assert.deepEqual([context.cents, site.errors], [1, []]);
  });
}

Deno.test("behind a parser, an event with a reserved key fails alone, not with its batch", async () => {
  await using site = await started(inExpress(express.json()), {
    batches: true,
  });
  const client = connect<Api>(site.url, { headers: { user: "ann" } });
  using _ = { [Symbol.dispose]: client.close };
  const actor = client.actor("account", "2");
  await actor.create({});
  const outcomes = await Promise.allSettled(
    [{}, { $: 1 }, {}].map((more) => actor.send({ ...deposit, ...more })),
  );
  assert.deepEqual(outcomes.map(({ status }) => status), [
    "fulfilled",
    "rejected",
    "fulfilled",
  ]);
});

Deno.test("behind a parser, a body that is encoded twice, isn't UTF-8 or has a rounded integer is refused", async () => {
  const call = (text: string): string =>
    JSON.stringify({
      type: "account",
      key: "1",
      event: { type: "note", text },
    });
  for (
    const name of [
      "node:http",
      "Express with JSON, cookies and compression",
      "Express with bodies as text",
      "Fastify with cookies and CORS",
      "Hono with a logger that reads the body",
    ]
  ) {
    await using site = await started(
      servers[name]!,
      {},
      { authorize: () => true },
    );
    const statuses: number[] = [];
    for (
      const body of [
        call("Gr\uFFFDße"),
        JSON.stringify(call("a")),
        Uint8Array.from(call("Grüße"), (char) => char.charCodeAt(0)),
        call("id").replace('"id"', "9007199254740993"),
      ]
    ) {
      const response = await fetch(`${site.url}/send`, {
        method: "POST",
        headers: { user: "ann", "content-type": "application/json" },
        body,
      });
      await response.arrayBuffer();
      statuses.push(response.status);
    }
    assert.deepEqual(statuses, [200, 400, 400, 400], name);
  }
});

const consumers: Record<string, Mount> = {
  Express: inExpress(
    (request: net.Socket, _: unknown, next: () => void) =>
      request.on("end", next).resume(),
  ),
  Fastify: inFastify((app, api) =>
    app.all("/api/*", (request, reply) => api.listener(request.raw, reply.raw))
  ),
  Hono: inHono(() => new Hono().use((c, next) => c.req.raw.json().then(next))),
};

for (const [name, mount] of Object.entries(consumers)) {
  Deno.test(`${name}: a body that middleware has consumed is the server's fault, and its owner learns why`, async () => {
    await using site = await started(mount);
    assert.equal(await site.post("1"), 500);
    assert.match(String(site.errors), /middleware has consumed the body/);
  });
}

Deno.test("identify gets Fastify's request, and responses keep the headers of its plugins", async () => {
  await using site = await started(servers["Fastify with cookies and CORS"]!, {
    identify: (_, { cookies }: { cookies: { user?: string } }) => cookies.user,
  });
  const response = await fetch(`${site.url}/snapshot`, {
    method: "POST",
    headers: { cookie: "a=b; user=ann", "content-type": "application/json" },
    body: '{"type":"account","key":"1"}',
  });
  assert.equal((await response.json()).snapshot.value, "open");
  assert.equal(response.headers.get("access-control-allow-origin"), "*");
});

/** Starts a request by hand. `received` resolves to all that the server has sent until it closed the connection. */
function upload(port: number, bytes: number) {
  const socket = net.connect(port, "127.0.0.1");
  socket.write(
    `POST /api/send HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: ${bytes}\r\n\r\n{`,
  );
  let text = "";
  socket.on("data", (chunk) => text += chunk).on("error", () => {});
  const received = new Promise<string>((resolve) =>
    socket.on("close", () => resolve(text))
  );
  return { socket, received };
}

Deno.test("a program that reads only after its upload gets 413, and can go on using the connection", async () => {
  for (
    const name of [
      "node:http",
      "Express with a logger that listens to the body",
    ]
  ) {
    await using site = await started(servers[name]!);
    const { socket, received } = upload(site.port, 8_000_000);
    socket.write(" ".repeat(7_999_999));
    socket.write(
      "GET /api/send HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n",
    );
    assert.match(await received, /^HTTP\/1.1 413.*HTTP\/1.1 405/s);
  }
});

Deno.test("a body that doesn't arrive loses its connection, also one that is too large", async () => {
  await using site = await started((api) =>
    // Otherwise node:http would close the connection itself.
    Object.assign(createServer(api.listener), { keepAliveTimeout: 0 }), {
    limits: { bodyMs: 200 },
  });
  assert.match(await upload(site.port, 100).received, /^HTTP\/1.1 408/);
  assert.match(await upload(site.port, 8_000_000).received, /^HTTP\/1.1 413/);
});

Deno.test("the listener takes calls, streams and separate cookies over HTTP/2", async () => {
  await using site = await started(
    (api) => http2.createServer(api.listener) as never,
    {
      identify: ({ headers }) =>
        headers.get("cookie") === "theme=dark; user=ann" ? "ann" : undefined,
    },
  );
  const { origin } = new URL(site.url), session = http2.connect(origin);
  using _ = { [Symbol.dispose]: () => session.destroy() };
  const post = (operation: string, body: object): http2.ClientHttp2Stream =>
    session.request({
      ":method": "POST",
      ":path": `/api/${operation}`,
      "content-type": "application/json",
      cookie: ["theme=dark", "user=ann"] as never,
      origin,
    }).end(JSON.stringify(body));
  const wanted = { type: "account", key: "1" };
  assert.deepEqual(await json(post("send", { ...wanted, event: deposit })), {});
  const stream = post("stream", { revision: 4, subscriptions: [wanted] });
  let received = "";
  for await (const chunk of stream) {
    if ((received += chunk).includes('"cents":5')) break;
  }
  assert.match(received, /"cents":5/);
});

Deno.test("an HTTP/2 stream that was cancelled during middleware doesn't count for its user", async () => {
  const arrived = Promise.withResolvers<void>();
  const identified = Promise.withResolvers<void>();
  let isFirst = true;
  await using site = await started(
    (api) =>
      http2.createServer(async (request, response) => {
        if (isFirst) {
          isFirst = false;
          Object.assign(request, { body: await json(request) });
          arrived.resolve();
          await once(response, "close");
        }
        api.listener(request, response);
      }) as never,
    {
      limits: { streamsPerCaller: 1 },
      identify: () => (identified.resolve(), "ann"),
    },
  );
  const session = http2.connect(new URL(site.url).origin);
  using _ = { [Symbol.dispose]: () => session.destroy() };
  const open = (): http2.ClientHttp2Stream =>
    session.request({
      ":method": "POST",
      ":path": "/api/stream",
      "content-type": "application/json",
    }).end(
      '{"revision": 4, "subscriptions": [{"type": "account", "key": "1"}]}',
    );
  const left = open();
  await arrived.promise;
  left.close(http2.constants.NGHTTP2_CANCEL);
  await identified.promise;
  const [headers] = await once(open(), "response");
  assert.equal(headers[":status"], 200);
});
