/**
 * What streams and long histories cost on PostgreSQL: the WAL, the bytes to a tab and the delay of a token, a late turn of a
 * conversation beside an early one, and 200 answers at once. Two unconnected replicas run in this process. Without
 * PostgreSQL, there are no rows.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import { type ByKey, type Node, startNode } from "rookery";
import { connect } from "rookery/client";
import { append, logOf } from "rookery/durable";
import { serve } from "rookery/serve";
import { assign, fromPromise, setup } from "xstate";
import { needs } from "../support/needs.ts";
import { PostgresServer } from "../support/postgres.ts";
import { median, type Row } from "./table.ts";

const TOKENS = 200, TOKEN_MS = 20, ANSWERS = 200, TURNS = 5_000;

const timeoutMs = 60_000;

/** When the model has produced each token of the latest answer. */
const producedAtMs: number[] = [];

const tokenOf = (index: number): string => ` ${index}`.padEnd(4, ".");

/** Yields 50 tokens a second, or as fast as it can. */
async function* tokens(count: number, gapMs: number): AsyncGenerator<string> {
  const startMs = performance.now();
  for (let index = 0; index < count; index++) {
    const leftMs = startMs + index * gapMs - performance.now();
    if (leftMs > 0) await sleep(leftMs);
    producedAtMs[index] = performance.now();
    yield tokenOf(index);
  }
}

interface Say {
  type: "say";
  count: number;
  gapMs: number;
}

const message = "x".repeat(2_000);

const chat = setup({
  types: {
    context: {} as { notes: string },
    events: {} as Say | { type: "past" } | { type: "note"; notes: string },
  },
  actors: {
    think: fromPromise<void, Say>(async ({ self, input }) => {
      await logOf(self, "messages").read({ last: 8 });
      await logOf(self, "answer").pipe(tokens(input.count, input.gapMs));
    }),
  },
}).createMachine({
  context: { notes: "" },
  initial: "idle",
  on: {
    note: { actions: assign({ notes: ({ event }) => event.notes }) },
    past: {
      actions: [
        append("messages", () => "?"),
        append("messages", () => message),
      ],
    },
  },
  states: {
    idle: {
      on: {
        say: { target: "thinking", actions: append("messages", () => "?") },
      },
    },
    thinking: {
      invoke: {
        src: "think",
        input: ({ event }) => event as Say,
        onDone: { target: "idle", actions: append("messages", () => message) },
      },
    },
  },
});

type Replica = Node<
  { chat: ByKey<typeof chat, unknown, { messages: string; answer: string }> }
>;

/** Returns the bytes of WAL that the database writes meanwhile. */
type Wal = (work: () => Promise<unknown>) => Promise<number>;

export async function run(): Promise<readonly Row[]> {
  if (needs("postgres")) return [];
  await using made = new AsyncDisposableStack();
  const store = await made.use(await PostgresServer.start("on")).newSchema();
  const database = made.adopt(new pg.Client(store), (client) => client.end());
  await database.connect();
  const position = async (): Promise<number> =>
    Number(
      (await database.query("SELECT pg_current_wal_insert_lsn() - '0/0' AS at"))
        .rows[0].at,
    );
  const wal: Wal = async (work) => {
    const before = await position();
    await work();
    return await position() - before;
  };
  await database.query(
    "CREATE TABLE plain (actor text, n bigint, token text, PRIMARY KEY (actor, n))",
  );
  const plainBytes = await wal(async () => {
    for (let n = 0; n < TOKENS; n++) {
      await database.query("INSERT INTO plain VALUES ('chat/1', $1, $2)", [
        n,
        tokenOf(n),
      ]);
    }
  }) / TOKENS;
  const start = async (): Promise<Replica> => {
    const node: Replica = made.use(
      await startNode({ topologies: {}, durable: { store } }),
    );
    node.host("chat", chat);
    return node;
  };
  const node = await start(), other = await start();
  await past(node, "young", 4);
  await past(node, "old", TURNS - 1);
  await past(node, "large", 50);
  await node.actor("chat", "large").ask({
    type: "note",
    notes: crypto.getRandomValues(new Uint8Array(50_000)).toHex(),
  });
  const rows = [
    { name: "WAL for a plain SQL row", value: plainBytes, unit: "bytes" },
    ...await turns(node, wal),
    ...await walOfTokens(node, wal, "young", "turn 5"),
    ...await walOfTokens(node, wal, "old", "turn 5,000"),
    ...await walOfTokens(node, wal, "large", "state of 100 kB"),
    ...await toTab(node, node, "same replica"),
    ...await toTab(node, other, "unconnected replica"),
    ...await manyAnswers(node),
  ];
  return rows.map((row) => ({ ...row, name: `logs: ${row.name}` }));
}

/** Gives a chat the transcript of so many turns, without streaming their answers. */
async function past(node: Replica, key: string, turns: number): Promise<void> {
  const actor = node.actor("chat", key);
  for (let done = 0; done < turns; done += 100) {
    await Promise.all(Array.from(
      { length: Math.min(100, turns - done) },
      () => actor.ask({ type: "past" }, { timeoutMs }),
    ));
  }
}

async function turn(
  node: Replica,
  key: string,
  count = TOKENS,
  gapMs = TOKEN_MS,
): Promise<void> {
  const actor = node.actor("chat", key);
  await actor.ask({ type: "say", count, gapMs }, { timeoutMs });
  await actor.waitFor((state) => state.matches("idle"), { timeoutMs });
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  await work();
  return performance.now() - startMs;
}

/** The two chats take turns, so that other load affects both alike. */
async function turns(node: Replica, wal: Wal): Promise<readonly Row[]> {
  const chats = [["young", "5"], ["old", "5,000"]].map(([key, name]) => ({
    key: key!,
    name: `turn ${name}`,
    times: [] as number[],
    bytes: [] as number[],
  }));
  for (let round = 0; round < 31; round++) {
    for (const { key, times, bytes } of chats) {
      bytes.push(
        await wal(async () =>
          times.push(await timeOf(() => turn(node, key, 20, 0)))
        ),
      );
    }
  }
  return chats.flatMap(({ name, times, bytes }) => [
    { name: `${name}, time`, value: median(times), unit: "ms" },
    { name: `${name}, WAL`, value: median(bytes), unit: "bytes" },
  ]);
}

/** Includes the renewals of both leases. */
async function walOfTokens(
  node: Replica,
  wal: Wal,
  key: string,
  name: string,
): Promise<readonly Row[]> {
  const actor = node.actor("chat", key);
  await actor.ask({ type: "say", count: TOKENS + 50, gapMs: TOKEN_MS });
  // Leaves out the steps before and after the answer, which store the state.
  await sleep(25 * TOKEN_MS);
  const bytes = await wal(() => sleep(TOKENS * TOKEN_MS));
  await actor.waitFor((state) => state.matches("idle"), { timeoutMs });
  const value = bytes / TOKENS;
  return [{ name: `WAL for a token, ${name}`, value, unit: "bytes" }];
}

/** A client of `server` follows the state, the transcript and the answer, while `node` runs the model. */
async function toTab(
  node: Replica,
  server: Replica,
  name: string,
): Promise<readonly Row[]> {
  const api = serve(server, {
    chat: {
      events: [],
      authorize: () => true,
      view: {
        snapshot: ({ value }) => ({ value }),
        logs: { messages: (text) => text, answer: (token) => token },
      },
    },
  });
  let bytes = 0;
  const client = connect<typeof api>("http://localhost", {
    async fetch(url, init) {
      const response = await api(new Request(url, init));
      const counter = new TransformStream({
        transform(chunk, controller) {
          bytes += chunk.length;
          controller.enqueue(chunk);
        },
      });
      return new Response(response.body!.pipeThrough(counter), response);
    },
  });
  const tab = client.actor("chat", name), delays: number[] = [];
  const bytesAt: number[] = [], all = Promise.withResolvers<void>();
  tab.log("messages", { last: 40 }).subscribe(() => {});
  tab.log("answer").subscribe(({ length }) => {
    while (delays.length < length) {
      delays.push(performance.now() - producedAtMs[delays.length]!);
      bytesAt.push(bytes);
    }
    if (length === TOKENS) all.resolve();
  });
  tab.subscribe(() => {});
  await tab.waitFor(() => true);
  await turn(node, name);
  await all.promise;
  client.close();
  api.close();
  const each = (bytesAt[TOKENS - 21]! - bytesAt[19]!) / (TOKENS - 40);
  return [
    { name: `a token's delay, ${name}`, value: median(delays), unit: "ms" },
    {
      name: `to a tab beyond a token's own, ${name}`,
      value: each - tokenOf(0).length,
      unit: "bytes",
    },
  ];
}

async function manyAnswers(node: Replica): Promise<readonly Row[]> {
  const bystander = node.actor("chat", "bystander");
  const asksWhile = async (work: Promise<unknown>): Promise<number> => {
    let isOver = false;
    const times: number[] = [], over = work.finally(() => isOver = true);
    while (!isOver) {
      const event = { type: "note", notes: `${times.length}` } as const;
      times.push(await timeOf(() => bystander.ask(event, { timeoutMs })));
      await sleep(10);
    }
    await over;
    return median(times);
  };
  const idleMs = await asksWhile(sleep(2_000));
  const expected = Array.from({ length: TOKENS }, (_, at) => tokenOf(at));
  const followed = async (key: string): Promise<void> => {
    const signal = AbortSignal.timeout(timeoutMs), seen: string[] = [];
    const log = node.actor("chat", key).log("answer");
    for await (const { value } of log.follow({ signal })) {
      if (seen.push(value) === TOKENS) break;
    }
    assert.deepEqual(seen, expected);
  };
  const startMs = performance.now();
  const busyMs = await asksWhile(Promise.all(
    Array.from({ length: ANSWERS }, (_, at) => `many${at}`)
      .flatMap((key) => [followed(key), turn(node, key)]),
  ));
  return [
    {
      name: `${ANSWERS} answers of 4 s at once, all followed and exact`,
      value: (performance.now() - startMs) / 1_000,
      unit: "s",
    },
    { name: "another ask, idle", value: idleMs, unit: "ms" },
    { name: "another ask, meanwhile", value: busyMs, unit: "ms" },
  ];
}
