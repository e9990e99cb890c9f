import assert from "node:assert/strict";
import { once } from "node:events";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { Worker } from "node:worker_threads";
import { type ByKey, startNode } from "rookery";
import { append, logOf } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { WorkerInbox } from "../../src/durable/store/sqlite/worker_inbox.ts";
import { storeAt } from "../compat/databases.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer, sql } from "../support/postgres.ts";
import { hostShip, names, points } from "./steps_process.ts";

const lacksPostgres = needs("postgres");
const timeoutMs = 120_000;

let server: PostgresServer, folder: string;
Deno.test.beforeAll(async () => {
  folder = await Deno.makeTempDir();
  if (!lacksPostgres) server = await PostgresServer.start();
});
Deno.test.afterAll(async () => {
  await server?.[Symbol.asyncDispose]();
  await Deno.remove(folder, { recursive: true });
});

const chat = createMachine({
  types: { events: {} as { type: "say"; text: string } },
  initial: "idle",
  states: {
    idle: {
      on: {
        say: {
          actions: append("messages", ({ event }) => event.text),
          target: "thinking",
        },
      },
    },
    thinking: {
      invoke: {
        src: fromPromise(({ self }) => logOf(self, "answer").pipe("ok")),
        onDone: "idle",
      },
    },
  },
});

type Actors = {
  chat: ByKey<typeof chat, unknown, Record<"messages" | "answer", string>>;
};

async function query(source: string, text: string) {
  if (source.startsWith("postgres:")) return await sql(source, text);
  const database = new DatabaseSync(source);
  try {
    database.exec("PRAGMA busy_timeout = 60000");
    return database.prepare(text).all().map((row) => Object.values(row));
  } finally {
    database.close();
  }
}

async function count(source: string, rows: string) {
  return Number((await query(source, `SELECT count(*) FROM ${rows}`))[0]![0]);
}

for (const kind of ["SQLite", "PostgreSQL"]) {
  const ignore = kind === "PostgreSQL" && lacksPostgres;
  Deno.test(
    `${kind}: logs reach other replicas and end with their actor`,
    { ignore },
    async () => {
      const store = kind === "SQLite"
        ? `${folder}/logs.db`
        : await server.newSchema();
      const durable = { store, lease_ms: 60_000 };
      await using node = await startNode<Actors>({ topologies: {}, durable });
      await using other = await startNode<Actors>({ topologies: {}, durable });
      node.host("chat", chat);
      const actor = node.actor("chat", "1");
      const answer = other.actor("chat", "1").log("answer").follow();
      const say = async (text: string) => {
        const first = answer.next();
        await actor.ask({ type: "say", text }, { timeoutMs });
        await actor.waitFor(({ value }) => value === "idle", { timeoutMs });
        return [
          ...await actor.log("messages").read({ timeoutMs }),
          (await first).value!,
          (await answer.next()).value!,
        ].map(({ n, value }) => `${n}=${value}`).join(" ");
      };
      assert.equal(await say("a\0🐦"), "1=a\0🐦 1=o 2=k");

      await actor.delete({ timeoutMs });
      assert.equal(await count(store, "durable_entry"), 0);
      assert.equal(await say("b"), "2=b 3=o 4=k");

      await actor.delete({ timeoutMs });
      await using today = storeAt(store);
      await today.open();
      const gone = { id: "chat/1", seq: (await today.load("chat/1"))!.seq };
      await today.forget([{ ...gone, receipt: "", lastSent: 0 }], 100);
      assert.equal(await count(store, "durable_log"), 0);
      assert.equal(await say("c"), "5=c 5=o 6=k");
    },
  );
}

Deno.test("SQLite: an answer that is too long for a string is refused, and the worker goes on", async () => {
  const inbox = new WorkerInbox();
  const select = (text: string) => (
    { method: "query", args: [{ text: "SELECT ? AS text", values: [text] }] }
  );
  inbox.put([
    { method: "open", args: [":memory:", 0, 0, false] },
    select("x".repeat(1_000)),
    select("short"),
    { method: "close", args: [] },
  ]);
  // The real limit is 512 MB.
  const program = `
    const { stringify } = JSON;
    JSON.stringify = (value) => {
      if (stringify(value).length > 1000) throw new RangeError("Invalid string length");
      return stringify(value);
    };
    await import("${
      import.meta.resolve("../../src/durable/store/sqlite/sqlite_worker.ts")
    }");`;
  const worker = new Worker(
    new URL(`data:text/javascript,${encodeURIComponent(program)}`),
    { workerData: inbox.memory },
  );
  const answers: unknown[] = [];
  worker.on("message", (json) => answers.push(JSON.parse(json)));
  await once(worker, "exit");
  const message = "Invalid string length";
  assert.deepEqual(answers.slice(1, 3), [
    { error: { name: "RangeError", message, errcode: 18 } },
    { result: [{ text: "short" }] },
  ]);
});

Deno.test(
  "PostgreSQL: after kill -9 at each point of a function, only the interrupted step runs again",
  { ignore: lacksPostgres },
  async () => {
    const store = await server.newSchema();
    const program = fileURLToPath(new URL("steps_process.ts", import.meta.url));
    const { stdout, signal } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--no-check", program, store],
      stderr: "inherit",
      signal: AbortSignal.timeout(timeoutMs),
    }).output();
    assert.equal(signal, "SIGKILL");
    const lines = new TextDecoder().decode(stdout).trim().split("\n");
    // Saves the wait for the lease.
    await using direct = storeAt(store);
    await direct.open();
    for (const { id, renewals } of await direct.renewLease("", "")) {
      await direct.endLease(id, renewals);
    }

    const durable = { store, lease_ms: 60_000 };
    await using node = await startNode({ topologies: {}, durable });
    hostShip(node, (line) => lines.push(line), () => {});
    for (const key of points) {
      const ids = await node.actor("ship", key).result({ timeoutMs });
      assert.equal(new Set(ids).size, names.length);
      assert.deepEqual(
        lines.filter((line) => line.startsWith(`${key},`)),
        names.flatMap((name, at) =>
          Array(key === `in ${name}` ? 2 : 1).fill(`${key},${name},${ids[at]}`)
        ),
      );
    }
    for (const table of ["durable_log", "durable_entry"]) {
      assert.equal(await count(store, `${table} WHERE name <> 'progress'`), 0);
    }
  },
);

for (const kind of ["SQLite", "PostgreSQL"]) {
  const ignore = kind === "PostgreSQL" && lacksPostgres;
  Deno.test(
    `${kind}: a hole in a log is an error, and the other entries keep their numbers`,
    { ignore },
    async () => {
      const store = kind === "SQLite"
        ? `${folder}/holes.db`
        : await server.newSchema();
      const durable = { store, lease_ms: 60_000 };
      await using node = await startNode<Actors>({ topologies: {}, durable });
      node.host("chat", chat);
      const numbers = [1, 2, 3, 4, 5];
      // Large entries fill a page, so that its length doesn't show the hole.
      for (const chars of [1, 100_000]) {
        for (const hole of [1, 2, 5]) {
          const key = `${chars}-${hole}`, actor = node.actor("chat", key);
          for (const n of numbers) {
            await actor.ask(
              { type: "say", text: `${n}`.padEnd(chars) },
              { timeoutMs },
            );
            await actor.waitFor(({ value }) => value === "idle", { timeoutMs });
          }
          await query(
            store,
            `DELETE FROM durable_entry WHERE id = 'chat/${key}' AND n = ${hole}`,
          );
          const log = actor.log("messages"), found: number[][] = [];
          const error = new RegExp(
            `"messages" of chat/${key} has a hole: entry ${hole} `,
          );
          await assert.rejects(log.read({ timeoutMs }), error);
          await assert.rejects(async () => {
            for await (const { n, value } of log.follow()) {
              found.push([n, Number(value)]);
            }
          }, error);
          for (
            const { n, value } of await log.read({ after: hole, timeoutMs })
          ) found.push([n, Number(value)]);
          assert.deepEqual(
            found,
            numbers.filter((n) => n !== hole).map((n) => [n, n]),
          );
        }
      }
    },
  );
}
