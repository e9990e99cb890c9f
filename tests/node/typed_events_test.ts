import assert from "node:assert/strict";
import { setup } from "xstate";
import {
  connectOverlay,
  defineOverlay,
  fromOverlay,
  publishTo,
  startNode,
} from "../../mod.ts";
import { MemoryStore } from "../../src/durable/mod.ts";
import { freePort } from "../support/free_port.ts";

const bus = defineOverlay("bus");

function answering(kind: string) {
  return setup({ actors: { bus: fromOverlay(bus, ["ping"]) } }).createMachine({
    invoke: { src: "bus" },
    on: {
      start: { actions: () => {} },
      ping: { actions: publishTo(bus, { type: "pong", kind }) },
    },
  });
}

Deno.test("each kind of actor answers a client's typed event over real sockets", async () => {
  const access = { port: freePort(), symmetric_key: "correct horse" };
  await using node = await startNode({
    topologies: {},
    warnings: false,
    durable: { store: new MemoryStore() },
    overlays: { bus: { ...access, ip: "127.0.0.1" } },
  });
  node.spawn("named", answering("named"));
  node.host("memory", answering("memory"), { store: false });
  node.host("saved", answering("saved"), { store: { everyMs: 100 } });
  node.host("durable", answering("durable"));
  for (const kind of ["memory", "saved", "durable"]) {
    await node.actor(kind, "1").ask({ type: "start" });
  }
  await using client = await connectOverlay({ ...access, answer_within: 60 });
  const kinds: string[] = [];
  const answered = Promise.withResolvers<void>();
  bus.via(client).on("pong", ({ kind }) => {
    if (kinds.push(kind) === 4) answered.resolve();
  });
  bus.via(client).publish({ type: "ping" });
  await bus.via(client).flush();
  const limit = setTimeout(answered.resolve, 60_000);
  await answered.promise;
  clearTimeout(limit);
  assert.deepEqual(kinds.sort(), ["durable", "memory", "named", "saved"]);
});
