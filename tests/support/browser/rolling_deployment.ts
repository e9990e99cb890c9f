/**
 * Replaces two replicas in turn behind the nginx of each document in its arguments, and fails if nginx answers 502 or an
 * event is lost. It uses the documents' ports, so it needs a network namespace.
 *
 * @module
 */
import assert from "node:assert/strict";
import { type ByKey, startNode } from "rookery";
import { connect } from "rookery/client";
import { serve } from "rookery/serve";
import { assign, createMachine } from "xstate";
import { nginxBlockIn, startNginx } from "./nginx.ts";

const counter = createMachine({
  context: { count: 0 },
  on: {
    add: { actions: assign({ count: ({ context }) => context.count + 1 }) },
  },
});
const node = await startNode<{ counter: ByKey<typeof counter> }>({
  topologies: {},
  warnings: false,
});
node.host("counter", counter, { store: false });

/** Returns a function that stops it. */
function startReplica(port: number): () => Promise<void> {
  const api = serve(
    node,
    {
      counter: {
        events: ["add"],
        authorize: () => true,
        view: ({ context }) => context,
      },
    },
    { upgrade: Deno.upgradeWebSocket, publicSocket: true },
  );
  const server = Deno.serve(
    { hostname: "127.0.0.1", port, onListen() {} },
    api,
  );
  return () => {
    api.close();
    return server.shutdown();
  };
}

async function deploy(document: string, key: string): Promise<void> {
  const url = "http://127.0.0.1:8080/api", ports = [3001, 3002];
  const stops = ports.map(startReplica);
  await using _ = await startNginx(nginxBlockIn(document), 8080);
  const clients = Array.from(
    { length: 20 },
    (_, n) => connect(url, n % 2 ? {} : { WebSocket: false }),
  );
  const actors = clients.map((client) => client.actor("counter", key));
  for (const actor of actors) actor.subscribe({});
  let count = 0;
  async function expectService(): Promise<void> {
    // Unlike the clients, these requests have no retry that would hide an outage.
    for (let n = 0; n < 4; n++) {
      const response = await fetch(`${url}/limits`, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: "{}",
      });
      assert.equal(response.status, 200, await response.text());
    }
    await Promise.all(actors.map((actor) => actor.send({ type: "add" })));
    count += actors.length;
    await Promise.all(
      actors.map((actor) => actor.waitFor((view) => view.count === count)),
    );
  }
  await expectService();
  for (const at of [0, 1, 0, 1]) {
    await stops[at]!();
    await expectService();
    stops[at] = startReplica(ports[at]!);
  }
  for (const client of clients) client.close();
  for (const stop of stops) await stop();
  console.log(`${document}: ${count}`);
}

for (const [at, document] of Deno.args.entries()) {
  await deploy(document, `${at}`);
}
await node.stop();
