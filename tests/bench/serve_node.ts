/**
 * A server of event streams for `serve_bench.ts`: `bare`, or `serve` with an `authorize` that reads the `key` or the `state`.
 *
 * @module
 */
import { createServer, type ServerResponse } from "node:http";
import process from "node:process";
import { json } from "node:stream/consumers";
import { startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";

declare const gc: () => void;

const [kind, port] = process.argv.slice(2);
const node = await startNode({
  topologies: {},
  durable: { store: new MemoryStore() },
});
node.host(
  "counter",
  createMachine({
    context: { count: 0 },
    on: { set: { actions: assign({ count: ({ event }) => event.count }) } },
  }),
);
const api = serve(node, {
  counter: {
    events: ["set"],
    authorize: async ({ key, snapshot }) =>
      kind === "key" ? key !== "" : (await snapshot()).context.count >= 0,
    view: ({ value, context }) => ({ value, context }),
  },
});

const readers = new Map<string, Set<ServerResponse>>();

function textOf(count: number): string {
  const snapshot = {
    value: {},
    context: { count },
    status: "active",
    possibleEvents: ["set"],
  };
  return `data: ${
    JSON.stringify({ at: 0, version: ["", count], snapshot })
  }\n\n`;
}

createServer(async (request, response) => {
  const [, action, key = "", count] = request.url!.split("/");
  if (action === "memory") {
    gc();
    response.end(JSON.stringify(process.memoryUsage()));
  } else if (action === "set") {
    if (kind === "bare") {
      const text = textOf(Number(count));
      for (const reader of readers.get(key)!) reader.write(text);
    } else {
      await node.actor("counter", key).ask({
        type: "set",
        count: Number(count),
      });
    }
    response.end();
  } else if (kind !== "bare") api.listener(request, response);
  else {
    const { subscriptions: [{ key }] } = await json(request) as {
      subscriptions: [{ key: string }];
    };
    readers.set(key, (readers.get(key) ?? new Set()).add(response));
    response.writeHead(200, { "content-type": "text/event-stream" }).write(
      textOf(0),
    );
  }
}).listen(Number(port), "127.0.0.1");
