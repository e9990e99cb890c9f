import { type NodeEvent, startNode } from "../../mod.ts";
import { realWorld } from "../../src/ports/real_world.ts";
import { freePort } from "../support/free_port.ts";
import { attack, opened } from "../support/hostile_node.ts";

/** Starts a node on loopback and records its events. */
async function start(name: string, epmd_port: number) {
  const events: NodeEvent[] = [];
  const settings = {
    name: `${name}@127.0.0.1`,
    topologies: {},
    connections_max: 96,
    distribution: {
      cookie: "monster",
      address: "127.0.0.1",
      epmd_address: "127.0.0.1",
      epmd_port,
    },
  };
  const node = await startNode(
    settings,
    realWorld(),
    (event) => events.push(event),
  );
  return { node, events };
}

Deno.test("nodes can connect during a flood of connections from ten addresses", async () => {
  const epmdPort = freePort();
  const { node: a, events } = await start("a", epmdPort);
  const [listening] = events.filter(({ type }) =>
    type === "distribution_listening"
  );
  const { port } = listening as unknown as { readonly port: number };
  let isOver = false;
  let openedCount = 0;
  const held = new Set<ReturnType<typeof attack>>();
  const attackers = Array.from({ length: 200 }, async (_, i) => {
    while (!isOver && openedCount < 20_000) {
      openedCount++;
      const socket = attack(
        i % 2 ? port : epmdPort,
        `127.0.0.${10 + (i >> 1) % 10}`,
      );
      const over = new Promise((resolve) => socket.once("close", resolve));
      await opened(socket);
      if (isOver) socket.destroy();
      held.add(socket);
      await over;
      held.delete(socket);
    }
  });
  try {
    while (openedCount < 400) {
      await new Promise((resolve) => setImmediate(resolve));
    }
    const { node: b } = await start("b", epmdPort);
    // The flood shares this thread. On a busy machine it can delay an answer beyond its time limit, which is no refusal.
    for (let left = 5;; left--) {
      try {
        await b.connect(a.name);
        break;
      } catch (error) {
        const { reason } = error as { readonly reason?: string };
        if (left === 0 || !reason?.endsWith("timed_out")) throw error;
      }
    }
    await b.stop();
  } finally {
    isOver = true;
    for (const socket of held) socket.destroy();
    await Promise.all(attackers);
    await a.stop();
  }
});
