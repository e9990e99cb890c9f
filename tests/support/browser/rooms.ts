/**
 * Servers of rooms for `player.html`, and ways to them through real proxies. Each way has a port of its own, because a
 * browser allows only six connections to one.
 *
 * @module
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";
import net from "node:net";
import { fileURLToPath } from "node:url";
import { type ByKey, startNode } from "rookery";
import { serve, type ServedWithSockets } from "rookery/serve";
import { WebSocketServer } from "ws";
import { assign, createMachine } from "xstate";

export const transports = ["socket", "batches"] as const;

export type Transport = typeof transports[number];

/** `lists` has each list of present users, and `path` the end of the last input's path. */
const room = createMachine({
  context: { last: 0, isInOrder: true, path: "", lists: [] as string[][] },
  on: {
    input: {
      actions: assign(({ context, event: { n, path } }) => ({
        last: n,
        isInOrder: context.isInOrder && n === context.last + 1,
        path,
      })),
    },
    "rookery.presence": {
      actions: assign({
        lists: ({ context, event }) => [...context.lists, event.present],
      }),
    },
  },
});

/**
 * Holds players in frames, and `act` runs one of a player's actions. If the query names players, the page leaves and returns
 * when the server answers `/until`, since a test can't control a page that the browser has kept.
 */
const frames =
  `<!doctype html><title>Players</title><link rel="icon" href="data:,"><body><script>
  const frames = {};
  const add = (name, origin) => new Promise((resolve) => {
    const onload = () => resolve("");
    document.body.append(frames[name] = Object.assign(document.createElement("iframe"), { src: origin + "/player?room=" + name, onload }));
  });
  const act = (name, ...action) => new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = ({ data }) => resolve(data);
    frames[name].contentWindow.postMessage(action, "*", [port2]);
  });
  const query = new URLSearchParams(location.search);
  for (const [name, origin] of query) add(name, origin);
  if (query.size > 0) fetch("/until?leave=" + [...query.keys()][0]).then(() => location.href = "/away?" + [...query.keys()][0]);
</script>`;

const away =
  `<!doctype html><title>Away</title><link rel="icon" href="data:,"><script>
  fetch("/until?return=" + location.search.slice(1)).then(() => history.back());
</script>`;

export async function startRooms(
  made: AsyncDisposableStack,
  origins: readonly string[],
) {
  const client = fileURLToPath(
    new URL("../../../src/client/mod.ts", import.meta.url),
  );
  const files: Record<string, string> = {
    "/client.js": execFileSync(Deno.execPath(), [
      "bundle",
      "--quiet",
      "--platform=browser",
      client,
    ], { encoding: "utf8" }),
    "/player": await Deno.readTextFile(new URL("player.html", import.meta.url)),
    "/": frames,
    "/away": away,
  };
  const node = made.use(
    await startNode<{ room: ByKey<typeof room> }>({
      topologies: {},
      warnings: false,
    }),
  );
  node.host("room", room, { store: false });
  const errors: unknown[] = [];
  /** Answers the requests of pages for `/until`, by their query. */
  const waiting = new Map<string, () => void>();
  const start = (transport: Transport): Promise<number> => {
    const api = serve(node, {
      room: {
        events: ["input"],
        authorize: ({ request }) => ({
          add: { path: request.url.split("/").at(-1) },
        }),
        presence: () => "player",
        view: ({ context: { last, isInOrder, path } }) => ({
          last,
          isInOrder,
          path,
        }),
      },
    }, {
      [transport]: true,
      publicSocket: true,
      origins,
      onError: (error) => errors.push(error),
    });
    const server = createServer((request, response) => {
      const [path = "", query = ""] = request.url!.split("?");
      if (path.startsWith("/api/")) return api.listener(request, response);
      if (path === "/until") {
        response.setHeader("cache-control", "no-store");
        return void waiting.set(query, () => response.end());
      }
      response.setHeader(
        "content-type",
        path.endsWith(".js") ? "text/javascript" : "text/html",
      ).end(files[path]);
    });
    if (transport === "socket") {
      new WebSocketServer({ server, path: "/api/socket", maxPayload: 131_072 })
        .on("connection", (api as ServedWithSockets<unknown>).accept);
    }
    return listening(server, made);
  };
  const ports = {
    socket: await start("socket"),
    batches: await start("batches"),
  };
  return {
    ports,
    errors,
    waiting,
    contextOf: async (key: string) =>
      (await node.actor("room", key).snapshot()).context,
  };
}

/** Returns the port of a proxy that delays each direction by 50 ms. */
export function farWayTo(
  port: number,
  made: AsyncDisposableStack,
): Promise<number> {
  const timers = new Set<ReturnType<typeof setTimeout>>(),
    sockets: net.Socket[] = [];
  let isOver = false;
  made.defer(() => {
    isOver = true;
    for (const timer of timers) clearTimeout(timer);
    for (const socket of sockets) socket.destroy();
  });
  const later = (work: () => void) =>
    isOver || timers.add(setTimeout(work, 50));
  const proxy = net.createServer({ noDelay: true }, (near) => {
    const far = net.connect({ port, host: "127.0.0.1", noDelay: true });
    sockets.push(far);
    for (const [from, to] of [[near, far], [far, near]] as const) {
      from.on("data", (chunk) => later(() => to.write(chunk)));
      from.on(
        "close",
        () => later(() => to.destroy()),
      );
      from.on("error", () => from.destroy());
    }
  });
  return listening(proxy, made);
}

async function listening(
  server: net.Server,
  made: AsyncDisposableStack,
): Promise<number> {
  const sockets: net.Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  await once(server.listen(0, "127.0.0.1"), "listening");
  made.defer(async () => {
    for (const socket of sockets) socket.destroy();
    await once(server.close(), "close");
  });
  return (server.address() as net.AddressInfo).port;
}
