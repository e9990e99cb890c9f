import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { type ByKey, type Node, startNode } from "rookery";
import type { logOf } from "rookery/durable";
import { createMachine, fromPromise } from "xstate";
import { GROUP_CHARS } from "../../src/durable/store/grouped_reads.ts";
import {
  isFullPage,
  StoreAccess,
} from "../../src/durable/store/store_access.ts";
import { needsRelease, releaseFolder } from "../compat/checkout.ts";
import { storeAt } from "../compat/databases.ts";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { intercepted } from "../support/store_link.ts";

/** Version 0.2.0 recorded no runs, and shared stores with the releases up to 0.13.0, which did. */
const withoutRuns = "7b9f72ef", withRuns = "e0fb5d7a";

const lacksPostgres = needs("postgres"),
  lacksRelease = needsRelease(withoutRuns);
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

/** Answers with the characters of the question, once `before` has resolved. */
function chatOf(open: typeof logOf, before: (text: string) => unknown) {
  const think = fromPromise<void, string>(async ({ self, input }) => {
    await before(input);
    await open(self, "answer").pipe(input);
  });
  return createMachine(
    {
      types: { events: {} as { type: "say"; text: string } },
      initial: "idle",
      on: { say: { target: ".thinking", reenter: true } },
      states: {
        idle: {},
        thinking: {
          invoke: {
            src: "think",
            input: ({ event }) => event.text,
            onDone: "idle",
          },
        },
      },
    },
    { actors: { think } },
  );
}

type Actors = {
  chat: ByKey<ReturnType<typeof chatOf>, unknown, { answer: string }>;
};

for (const kind of ["SQLite", "PostgreSQL"]) {
  const ignore = kind === "PostgreSQL" && lacksPostgres;
  const newStore = (name: string) =>
    kind === "SQLite" ? `${folder}/${name}.db` : server.newSchema();

  Deno.test(
    `${kind}: a loop throws if a replica of 0.2.0 has begun another run, or deleted the actor`,
    {
      ignore: ignore || lacksRelease,
    },
    async () => {
      const settings = {
        topologies: {},
        durable: { store: await newStore("runs"), lease_ms: 60_000 },
        drain_ms: 0,
      };
      const released = async (commit: string) => {
        const at = (path: string) =>
          import(pathToFileURL(`${releaseFolder(commit)}/${path}`).href);
        const { logOf } = await at("src/durable/mod.ts");
        const node = await (await at("mod.ts")).startNode(settings);
        return { node, logOf };
      };
      const never = new Promise(() => {});
      const say = async (node: Node<Actors>, key: string, text: string) => {
        const actor = node.actor("chat", key);
        await actor.ask({ type: "say", text }, { timeoutMs });
        if (text === "slow") return;
        await actor.waitFor(({ value }) => value === "idle", { timeoutMs });
      };
      const keys = ["asked", "answered", "deleted", "kept"];
      {
        const release = await released(withRuns);
        await using node = release.node;
        const chat = chatOf(release.logOf, () => {});
        node.host("chat", chat, { logs: { answer: { pipedBy: "think" } } });
        for (const key of keys) await say(node, key, key);
      }
      {
        const release = await released(withoutRuns);
        await using node = release.node;
        node.host(
          "chat",
          chatOf(release.logOf, (text) => text === "slow" && never),
        );
        await say(node, "asked", "slow");
        await say(node, "answered", "other");
        await node.actor("chat", "deleted").delete({ timeoutMs });
      }
      await using reader = await startNode<Actors>(settings);
      const answer = (key: string) =>
        Array.fromAsync(
          reader.actor("chat", key).log("answer").follow({ untilEnd: true }),
        )
          .then(
            (entries) => entries.map(({ value }) => value).join(""),
            ({ code }) => code,
          );
      assert.deepEqual(
        await Promise.all(keys.map(answer)),
        ["unrecorded", "unrecorded", "deleted", "kept"],
      );
    },
  );

  Deno.test(
    `${kind}: large inboxes and receipts are read within a budget, and whole`,
    { ignore },
    async () => {
      await using store = storeAt(await newStore("budget"));
      await store.open();
      const body = "y".repeat(1_000_000),
        ids = ["m/a", "m/b", "m/c"],
        sizes: number[] = [];
      const keys = Array.from({ length: 10 }, (_, at) => `${at}`);
      const row = {
        seq: 0,
        state: "{}",
        status: "active",
        value: "",
        dueAtMs: null,
        writer: "",
        steps: [],
      } as const;
      const commit = {
        lease: "a",
        stamp: "a 1",
        claims: false,
        sent: [...Array(10).fill("m/a"), "m/b", "m/b"].map((to, at) => ({
          to,
          body: at + body,
        })),
        receipts: keys.map((key) => ({
          key,
          n: 1,
          expiresAtMs: null,
          body: key + body,
        })),
      };
      await store.append([{ ...row, id: "m/a", commit }]);
      const measured = intercepted(store, async (call) => {
        const result = await call();
        sizes.push(JSON.stringify(result).length);
        return result;
      });
      const access = new StoreAccess(measured, Date.now);
      const inboxes = await Promise.all(ids.map((id) => access.inbox(id)));
      assert.deepEqual(
        inboxes.map((entries) => entries.map(({ body }) => parseInt(body))),
        [[0, 1, 2, 3, 4, 5, 6, 7], [10, 11], []],
      );
      assert.ok(isFullPage(inboxes[0]!) && !isFullPage(inboxes[2]!));
      const receipts = await Promise.all(
        [...keys, "none"].map((key) => access.receipt("m/a", key)),
      );
      assert.deepEqual(receipts.map((each) => each?.body?.[0]), [
        ...keys,
        undefined,
      ]);
      assert.ok(Math.max(...sizes) < GROUP_CHARS, `${sizes}`);
      assert.equal((await store.readInboxes(ids, 256))[0]!.length, 10);
    },
  );
}
