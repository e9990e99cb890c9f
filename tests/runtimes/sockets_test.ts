/**
 * Each server of docs/guides/browser.md takes a socket, in a process of its runtime. The lines come from the guide.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { connect } from "rookery/client";
import { WebSocket as ForeignSocket } from "ws";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { bundle } from "./bundle.ts";
import { sampleOf } from "../support/sim_scenario.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const guide = Deno.readTextFileSync(`${root}docs/guides/browser.md`);

/** The first code after these words in the guide that is more than a name. */
function codeAfter(words: string): string {
  const at = guide.indexOf(words);
  assert(at >= 0, `The guide lacks ${words}`);
  return guide.slice(at + words.length).split("`").find((text, index) =>
    index % 2 === 1 && /\W/.test(text)
  )!;
}

const blockAfter = (words: string) =>
  /```js.*\n([^`]+)/.exec(guide.slice(guide.indexOf(words)))![1]!;

/** Another library's socket on the same server, which greets each client. */
const otherSocket = (path: string) => `
  server.on("upgrade", (request, socket, head) => request.url === "/${path}/socket" &&
    new WebSocketServer({ noServer: true }).handleUpgrade(request, socket, head, (ws) => ws.on("message", () => ws.send("hi"))));
`;

const recipe = blockAfter("**On Node**");
const ws = otherSocket("before") + recipe + otherSocket("after");
const hono = `import { Hono } from "hono"; const app = new Hono(); ${
  codeAfter("| Hono")
};`;
const onDeno = (mount: string) =>
  mount.replace(
    "Deno.serve(",
    "Deno.serve({ hostname, port, onListen() {} }, ",
  );

const servers = {
  "node:http": [
    "Node",
    `import { createServer } from "node:http"; const server = ${
      codeAfter("| `node:http`")
    }.listen(port, hostname); ${ws}`,
  ],
  Express: [
    "Node",
    `import express from "express"; const app = express(); ${
      codeAfter("| Express")
    }; const server = app.listen(port, hostname); ${ws}`,
  ],
  Fastify: [
    "Node",
    `import Fastify from "fastify"; const app = Fastify(), { server } = app; ${
      codeAfter("| Fastify")
    }; ${ws} app.listen({ port, host: hostname });`,
  ],
  "Hono on Node": [
    "Node",
    `import { serve as listen } from "@hono/node-server"; ${hono} const server = listen({ fetch: app.fetch, port, hostname }); ${recipe}`,
  ],
  "Deno.serve": ["Deno", onDeno(codeAfter("| Deno"))],
  "Hono on Deno": ["Deno", onDeno(`${hono} Deno.serve(app.fetch);`)],
  "Bun.serve": [
    "Bun",
    /^const server = Bun\.serve\(.+?^\}\);/ms.exec(
      Deno.readTextFileSync(`${root}docs/examples/bun/server.ts`),
    )![0],
  ],
} as const;

/**
 * A client has a stream while its socket opens. So with room for two, a second client gets its socket only if the server
 * has noticed the end of the first.
 */
const apiOn = (runtime: string) => `
  import process from "node:process";
  import { startNode } from "rookery";
  import * as rookery from "rookery/serve";
  import { assign, createMachine } from "xstate";
  const port = Number(process.env.PORT), hostname = "127.0.0.1", node = await startNode({ topologies: {} });
  const input = { actions: assign({ inputs: ({ context, event }) => [...context.inputs, event] }) };
  node.host("room", createMachine({ context: { inputs: [] }, on: { input } }), { store: false });
  const actors = {
    room: {
      events: ["input"],
      authorize: ({ caller, request }) => ({ add: { caller, path: new URL(request.url).pathname } }),
      view: ({ context }) => context,
    },
  };
  const userOf = (cookie) => /^session=(\\w+)$/.exec(cookie ?? "")?.[1];
  const serve = (node, actors, { identify, ...options }) => rookery.serve(node, actors, {
    ...options,
    ${runtime === "Deno" ? `${codeAfter("**On Deno**")},` : ""}
    // Deno's remoteAddr is a getter, which throws after an upgrade.
    identify: (request, context) => (context?.remoteAddr, request.headers.get("x-user") ?? identify(request)),
    socketHeaders: ["x-user"],
    limits: { streamsPerCaller: 2 },
    onError() {},
  });
  ${blockAfter("**Middleware doesn't guard a socket.**")}
`;

Deno.test({
  name: "the guide's lines give each server a socket",
  ignore: needs("node26", "bun"),
}, async (t) => {
  await using made = new AsyncDisposableStack();
  // The bundler looks for files in the project.
  const folder = `dist/sockets-${crypto.randomUUID()}`;
  await Deno.mkdir(root + folder, { recursive: true });
  made.defer(() => Deno.remove(root + folder, { recursive: true }));
  const programs = sampleOf("servers", Object.entries(servers), 3).map(
    ([name, [runtime, code]], at) => {
      Deno.writeTextFileSync(
        `${root}${folder}/${at}.ts`,
        apiOn(runtime) + code,
      );
      return { name, runtime, path: `${folder}/${at}` };
    },
  );
  const bundles = made.use(
    await bundle(
      programs.filter(({ runtime }) => runtime !== "Deno").map(({ path }) =>
        `${path}.ts`
      ),
    ),
  );
  for (const { name, runtime, path } of programs) {
    await t.step(name, async () => {
      const port = freePort(), bundled = `${bundles.folder}/${path}.js`;
      const [program, ...args] = {
        Deno: [
          Deno.execPath(),
          "run",
          "--allow-net",
          "--allow-env=PORT",
          "--no-check",
          `${path}.ts`,
        ],
        Node: [whereIs("node26")!, bundled],
        Bun: [whereIs("bun")!, "--no-install", bundled],
      }[runtime];
      await using _ = new Deno.Command(program!, {
        args,
        cwd: root,
        env: { PORT: `${port}` },
      }).spawn();
      const url = `http://127.0.0.1:${port}/api`;
      await eventually(async () => void await (await fetch(url)).text());
      for (const key of ["first", "second"]) await play(url, key);
      assert.equal(await isAnswered(url, "https://other.example"), false);
      assert.equal(await isAnswered(url, new URL(url).origin), true);
      assert.equal(await canRead(url, { cookie: "session=cy" }), true);
      assert.equal(await canRead(url, {}), false);
      if (runtime !== "Node") return;
      const { origin } = new URL(url), hasOthers = name !== "Hono on Node";
      for (const path of ["before", "after"]) {
        assert.equal(await isAnswered(`${origin}/${path}`, origin), hasOthers);
      }
    });
  }
});

async function play(url: string, key: string): Promise<void> {
  const closed: Promise<unknown>[] = [];
  class Watched extends WebSocket {
    constructor(url: string) {
      super(url);
      closed.push(
        new Promise((resolve) => this.addEventListener("close", resolve)),
      );
    }
  }
  const client = connect(url, {
    headers: { "x-user": "ann" },
    WebSocket: Watched,
  });
  try {
    const room = client.actor("room", key), text = "<b>é\n🐦\u2028";
    const inputs = () =>
      Reflect.get(room.getSnapshot()!, "inputs") as Record<string, unknown>[];
    room.subscribe({});
    await room.waitFor(() => true);
    await eventually(async () => {
      await room.ask({ type: "input" });
      assert.equal(inputs().at(-1)!.path, "/api/socket");
    });
    const events = Array.from(
      { length: 50 },
      (_, n) => ({ type: "input", n, text }),
    );
    await Promise.all(events.map((event) => room.send(event)));
    await room.waitFor(() => inputs().at(-1)!.n === 49);
    assert.deepEqual(
      inputs().slice(-50),
      events.map((event) => ({ ...event, caller: "ann", path: "/api/socket" })),
    );
  } finally {
    client.close();
    await Promise.all(closed);
  }
}

/** Whether a visitor with these headers gets a room's state on a socket. */
function canRead(url: string, headers: object): Promise<boolean> {
  const socket = new ForeignSocket(`${url.replace("http", "ws")}/socket`, {
    headers,
  });
  const script = [{ revision: 4 }, [1, "snapshot", {
    type: "room",
    key: "first",
  }]];
  let received = "";
  socket.on("message", (data: unknown) => {
    received += data;
    if (script.length > 0) socket.send(JSON.stringify(script.shift()));
    else if (received.includes("inputs")) socket.close();
  });
  return new Promise((resolve) =>
    socket.on("close", () => resolve(received.includes("inputs")))
  );
}

/** Whether a page of this origin gets any message on a socket. */
function isAnswered(url: string, origin: string): Promise<boolean> {
  const socket = new ForeignSocket(`${url.replace("http", "ws")}/socket`, {
    origin,
    headers: { "x-user": "bob" },
  });
  let hasMessage = false;
  socket.on("open", () => socket.send(JSON.stringify({ revision: 4 })));
  socket.on("message", () => {
    hasMessage = true;
    socket.close();
  });
  // A refused upgrade is an error, which `close` follows.
  socket.on("error", () => {});
  return new Promise((resolve) =>
    socket.on("close", () => resolve(hasMessage))
  );
}
