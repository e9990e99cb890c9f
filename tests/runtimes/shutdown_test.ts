/**
 * The program of "Graceful shutdown" in docs/guides/operating.md, in a process of Node.
 *
 * @module
 */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { connect } from "rookery/client";
import { eventually } from "../support/eventually.ts";
import { freePort } from "../support/free_port.ts";
import { needs, whereIs } from "../support/needs.ts";
import { bundle } from "./bundle.ts";

const root = fileURLToPath(new URL("../../", import.meta.url));
const guide = Deno.readTextFileSync(`${root}docs/guides/operating.md`);

/** Saves are rare, so only the stop can have saved the last edits. `/late` uses the node after the signal, which it repeats; `/open` never ends. */
const program = `
  import { once } from "node:events";
  import { createServer } from "node:http";
  import { setTimeout as sleep } from "node:timers/promises";
  import { startNode } from "rookery";
  import { serve } from "rookery/serve";
  import { assign, createMachine } from "xstate";
  const node = await startNode({ topologies: {}, durable: { store: process.env.STORE } });
  const add = { actions: assign({ count: ({ context }) => context.count + 1 }) };
  node.host("room", createMachine({ context: { count: 0 }, on: { add } }), { store: { everyMs: 60_000 } });
  const api = serve(node, { room: { events: ["add"], authorize: () => true, view: ({ context }) => context } }, { batches: true });
  const server = createServer(async (request, response) => {
    if (request.url.startsWith("/api")) return api.listener(request, response);
    response.flushHeaders();
    if (request.url !== "/late") return;
    await once(process, process.env.SIGNAL);
    process.kill(process.pid, process.env.SIGNAL);
    await sleep(200);
    response.end(String((await node.actor("room", "1").ask({ type: "add" })).context.count));
  }).listen(Number(process.env.PORT), "127.0.0.1");
  ${/## Graceful shutdown[^]*?```js.*\n([^`]+)/.exec(guide)![1]}
`;

Deno.test({
  name:
    "the guide's shutdown ends with a subscriber connected, and keeps each edit",
  ignore: needs("node26"),
}, async () => {
  await using made = new AsyncDisposableStack();
  // The bundler looks for files in the project.
  const folder = `dist/shutdown-${crypto.randomUUID()}`;
  await Deno.mkdir(root + folder, { recursive: true });
  made.defer(() => Deno.remove(root + folder, { recursive: true }));
  await Deno.writeTextFile(`${root}${folder}/main.ts`, program);
  const bundles = made.use(await bundle([`${folder}/main.ts`]));

  for (const round of [0, 1, 2]) {
    const port = freePort(), url = `http://127.0.0.1:${port}`;
    const SIGNAL = round === 0 ? "SIGINT" : "SIGTERM";
    await using server = new Deno.Command(whereIs("node26")!, {
      args: ["--no-warnings", `${bundles.folder}/${folder}/main.js`],
      env: { SIGNAL, PORT: `${port}`, STORE: `${bundles.folder}/rooms.db` },
    }).spawn();
    await eventually(async () => void await (await fetch(`${url}/api`)).text());
    const client = connect(`${url}/api`), room = client.actor("room", "1");
    const killer = setTimeout(() => server.kill("SIGKILL"), 70_000);
    try {
      room.subscribe({});
      const first = await room.waitFor(() => true);
      assert.equal(Reflect.get(first, "count"), round * 21);
      for (let n = 0; n < 20; n++) await room.send({ type: "add" });
      const late = await fetch(`${url}/late`);
      const open = round === 1 && await fetch(`${url}/open`);
      server.kill(SIGNAL);
      assert.equal(await late.text(), `${round * 21 + 21}`);
      if (open) await assert.rejects(open.text());
      assert.equal((await server.status).code, 0);
    } finally {
      clearTimeout(killer);
      client.close();
    }
  }
});
