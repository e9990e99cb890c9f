// deno-lint-ignore-file no-explicit-any -- errors of clients have fields of their own
import assert from "node:assert/strict";
import { once } from "node:events";
import http from "node:http";
import type { AddressInfo } from "node:net";
import { inspect } from "node:util";
import axios from "axios";
import pg from "pg";
import { assign, createMachine, fromPromise } from "xstate";
import { reply, startNode } from "rookery";
import { MemoryStore } from "rookery/durable";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";

const secret = "opensesame";

/** Returns the error of `work` as a caller gets it. Checks that neither it, the store nor the history has the secret. */
async function errorOf(work: () => Promise<unknown>): Promise<any> {
  const store = new MemoryStore();
  await using node = await startNode({ topologies: {}, durable: { store } });
  node.spawn(
    "plain",
    createMachine({ on: { go: { actions: reply(work as any) } } }),
  );
  node.host(
    "job",
    createMachine({
      context: {},
      initial: "idle",
      states: {
        idle: { on: { go: "working" } },
        working: {
          invoke: {
            src: fromPromise(work),
            onDone: "over",
            onError: {
              target: "over",
              actions: assign({ error: ({ event }) => event.error }),
            },
          },
        },
        over: {},
      },
    }),
  );
  const error = await node.actor("plain").ask({ type: "go" }).catch((error) =>
    error
  );
  const job = node.actor("job", "1");
  await job.ask({ type: "go" });
  const { context } = await job.waitFor(({ value }) => value === "over");
  assert.equal(context.error?.code, error.code);
  const kept = [
    error,
    await store.load("job/1"),
    await store.history("job/1", { limit: 10 }),
  ];
  const text = inspect(kept, { depth: null, maxStringLength: null });
  assert.ok(
    !text.includes(secret) && text.length < 20_000,
    text.slice(0, 20_000),
  );
  return error;
}

Deno.test("errors of axios and fetch keep what went wrong, without any request", async () => {
  const server = http.createServer(({ url, socket }, response) => {
    if (url!.startsWith("/reset")) return void socket.destroy();
    response.writeHead(url!.startsWith("/ok") ? 200 : 402).end(
      `{"reason":"no funds"}`,
    );
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const baseURL = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const headers = { "x-own": secret };
  const httpAgent = new http.Agent({ keepAlive: true });
  const auth = { username: "shop", password: secret };
  const client = axios.create({
    baseURL,
    headers,
    httpAgent,
    auth,
    params: { secret },
    proxy: false,
  });
  try {
    const { name, code, response } = await errorOf(() =>
      client.post("/", { secret })
    );
    assert.deepEqual(
      [name, code, response.status, response.data],
      ["AxiosError", "ERR_BAD_REQUEST", 402, { reason: "no funds" }],
    );
    assert.equal(
      (await errorOf(() => client.get("/reset"))).code,
      "ECONNRESET",
    );
    assert.match(
      (await errorOf(() => client.get("/ok"))).message,
      /Cannot send headers/,
    );
    assert.ok(
      await errorOf(() => fetch(`${baseURL}/reset`, { headers })) instanceof
        Error,
    );
    const signal = AbortSignal.abort();
    assert.equal(
      (await errorOf(() => fetch(baseURL, { headers, signal }))).name,
      "AbortError",
    );
  } finally {
    httpAgent.destroy();
    await once(server.close(), "close");
  }
});

Deno.test("errors of pg keep their fields, without the client", {
  ignore: needs("postgres"),
}, async () => {
  await using server = await PostgresServer.start();
  const client = new pg.Client({
    connectionString: await server.newSchema(),
    application_name: secret,
  });
  await client.connect();
  try {
    await client.query("CREATE TABLE paid (id int PRIMARY KEY)");
    const { code, constraint } = await errorOf(() =>
      client.query("INSERT INTO paid VALUES (1), (1)")
        // As a pool does with the errors of idle clients.
        .catch((error: Error) =>
          Promise.reject(Object.assign(error, { client }))
        )
    );
    assert.deepEqual([code, constraint], ["23505", "paid_pkey"]);
  } finally {
    await client.end();
  }
});
