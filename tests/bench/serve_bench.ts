/**
 * 5,000 subscribed clients on one node, beside a bare server of event streams: memory for each, and the time from the request
 * for a change until its last subscriber has it. The servers take turns, so that other load affects all alike.
 *
 * @module
 */
import { connect } from "node:net";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { deno, median, type Row } from "./table.ts";

const CLIENTS = 5_000;
const kinds = ["bare", "key", "state"];

interface Server {
  readonly memory: readonly Row[];
  /** Returns the delay, in ms. */
  update(count: number): Promise<number>;
}

export async function run(): Promise<readonly Row[]> {
  return [...await compare(1, 40), ...await compare(CLIENTS, 2_000)];
}

async function compare(
  actors: number,
  rounds: number,
): Promise<readonly Row[]> {
  await using made = new AsyncDisposableStack();
  const servers: Server[] = [];
  for (const kind of kinds) servers.push(await start(kind, actors, made));
  const delays = kinds.map((): number[] => []);
  for (let count = 1; count <= rounds; count++) {
    for (const [at, server] of servers.entries()) {
      delays[at]!.push(await server.update(count));
    }
  }
  const medians = delays.map((all) => median(all.slice(rounds / 4)));
  return kinds.flatMap((kind, at) =>
    [
      ...servers[at]!.memory,
      { name: "delay", value: medians[at]!, unit: "ms" },
      { name: "delay / bare", value: medians[at]! / medians[0]!, unit: "" },
    ].map((row) => ({
      ...row,
      name: `clients of ${actors} actors, ${kind}: ${row.name}`,
    }))
  );
}

async function start(
  kind: string,
  actors: number,
  made: AsyncDisposableStack,
): Promise<Server> {
  const port = freePort();
  const [program, ...args] = deno("--v8-flags=--expose-gc", "serve_node.ts");
  made.use(
    new Deno.Command(program!, { args: [...args, kind, `${port}`] }).spawn(),
  );
  const get = async (path: string): Promise<string> =>
    (await fetch(`http://127.0.0.1:${port}/${path}`)).text();
  await eventually(async () => void await get("memory"));
  const before = JSON.parse(await get("memory"));
  let awaited = { text: "", left: 0, ...Promise.withResolvers<number>() };
  const arrival = (count: number, left: number): Promise<number> => {
    const { promise, reject } = awaited = {
      text: `"count":${count}}`,
      left,
      ...Promise.withResolvers<number>(),
    };
    const timer = setTimeout(
      () => reject(new Error(`${awaited.left} clients got no update`)),
      60_000,
    );
    return promise.finally(() => clearTimeout(timer));
  };
  for (let at = 1; at <= CLIENTS; at++) {
    const body = JSON.stringify({
      subscriptions: [{ type: "counter", key: `${at % actors}` }],
    });
    const socket = made.adopt(
      connect(port, "127.0.0.1"),
      (socket) => void socket.destroy(),
    );
    socket.write(
      `POST /stream HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n${body}`,
    );
    socket.on("data", (bytes) => {
      if (bytes.includes(awaited.text) && --awaited.left === 0) {
        awaited.resolve(performance.now());
      }
    });
    if (at % 100 === 0) await arrival(0, 100);
  }
  const after = JSON.parse(await get("memory"));
  return {
    memory: ["heapUsed", "rss"].map((name) => ({
      name: `${name} for each`,
      value: (after[name] - before[name]) / CLIENTS / 1_000,
      unit: "kB",
    })),
    async update(count: number): Promise<number> {
      const startMs = performance.now();
      const [endMs] = await Promise.all([
        arrival(count, CLIENTS / actors),
        get(`set/${count % actors}/${count}`),
      ]);
      return endMs - startMs;
    },
  };
}
