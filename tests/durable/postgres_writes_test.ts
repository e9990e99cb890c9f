/** What the store sends to PostgreSQL around its writes. A function plays the server. */
import assert from "node:assert/strict";
import { AbandonedWrites } from "../../src/durable/store/postgres/postgres_abandoned.ts";
import { queryWithin } from "../../src/durable/store/postgres/postgres_cancel.ts";
import {
  MARK_GONE,
  OTHER_LIFE,
} from "../../src/durable/store/postgres/postgres_guard.ts";
import { Marks } from "../../src/durable/store/postgres/postgres_marks.ts";
import { StatementQueue } from "../../src/durable/store/postgres/postgres_queue.ts";
import {
  GuardedWrites,
  LifeEnded,
} from "../../src/durable/store/postgres/postgres_writes.ts";

/** A queue, and the statements that have reached its server. A statement called "lost" gets no answer. */
function server() {
  const sent: string[] = [];
  const state = {
    overdue: { commits: 0, statements: 0 },
    checked: Promise.resolve(),
  };
  const query = async ({ text }: { text: string }) => {
    const isCheck = text.includes("pg_stat_activity");
    sent.push(isCheck ? "check" : text);
    if (text === "lost") throw new Error("Query read timeout");
    if (text === "refused") {
      throw Object.assign(new Error("lock timeout"), { severity: "ERROR" });
    }
    if (isCheck) await state.checked;
    return [state.overdue];
  };
  const queue = new StatementQueue(query, 4, 1_000, new AbandonedWrites());
  const run = (text: string, isWrite = true) =>
    queue.run({ text, values: [] }, 1_000, isWrite);
  return { queue, sent, state, run };
}

Deno.test("the server is asked about waiting writes before the first write, and after one without an answer", async () => {
  const { sent, run } = server();
  await run("read", false);
  await run("first");
  await assert.rejects(run("refused"));
  await assert.rejects(run("lost", false));
  await run("second");
  await assert.rejects(run("lost"));
  await run("third");
  await run("fourth");
  assert.equal(
    sent.join(" "),
    "read check first refused lost second lost check third fourth",
  );
});

Deno.test("no write is sent while a commit waits for a standby, or many writes wait for something else", async () => {
  const { sent, state, run } = server();
  state.overdue = { commits: 1, statements: 1 };
  await assert.rejects(run("a"), /synchronous standby/);
  state.overdue = { commits: 0, statements: 8 };
  await assert.rejects(run("b"), /earlier writes still wait/);
  state.overdue = { commits: 0, statements: 7 };
  await run("c");
  await run("d");
  assert.equal(sent.join(" "), "check check check c check d");
});

Deno.test("a write isn't sent after the store has told its caller that it is closed", async () => {
  const { queue, sent, state, run } = server();
  const answer = Promise.withResolvers<void>();
  state.checked = answer.promise;
  await Promise.all([assert.rejects(run("late"), /closed/), queue.close()]);
  answer.resolve();
  await new Promise((resolve) => setTimeout(resolve));
  assert.deepEqual(sent, ["check"]);
});

Deno.test("only a read can be cancelled, and only through a pool that lends its clients", async () => {
  const limit: { ms: number; isWrite?: boolean; cancel?: never } = { ms: 50 };
  const seen: string[] = [];
  const note = (who: string) => {
    seen.push(`${who} ${typeof limit.cancel}`);
    return Promise.resolve({ rows: [] });
  };
  const client = {
    query: () => note("client"),
    on() {},
    removeListener() {},
    release() {},
  };
  class Pool {
    get idleCount() {
      return 0;
    }
    query() {
      return note("pool");
    }
    connect(done: (error: unknown, lent: object) => void) {
      done(undefined, client);
    }
  }
  const wrapped = Object.assign(new Pool(), { query: () => note("wrapper") });
  await queryWithin(new Pool(), { text: "" }, limit);
  await queryWithin(wrapped, { text: "" }, limit);
  limit.isWrite = true;
  await queryWithin(new Pool(), { text: "" }, limit);
  assert.deepEqual(seen, [
    "client function",
    "wrapper undefined",
    "client undefined",
  ]);
});

Deno.test("a mark is removed once no write checks it any more", () => {
  const marks = new Marks();
  const removedUntil = (writes: number) =>
    Array.from({ length: writes }, () => {
      const mark = marks.begin();
      marks.acknowledged(mark);
      return mark.values.at(-1);
    }).at(-1);
  assert.equal(removedUntil(9), 1);
  const slow = marks.begin();
  assert.equal(removedUntil(100), 9);
  marks.failed(slow, new Error("Query read timeout"));
  assert.equal(removedUntil(20), 127);
  assert.equal(marks.life, 0);
});

Deno.test("a store that has written nothing for a day checks no mark, since others may have removed it", () => {
  const marks = new Marks(), { now } = Date;
  marks.acknowledged(marks.begin());
  assert.deepEqual(marks.begin().seen, [1]);
  Date.now = () => now() + 24 * 3_600_000;
  try {
    assert.deepEqual(marks.begin().seen, []);
  } finally {
    Date.now = now;
  }
});

Deno.test("a lost mark is one rewind, however many writes find it, and later writes don't check it", () => {
  const marks = new Marks(), heard: unknown[] = [];
  marks.watch((life, isRewound) => heard.push([life, isRewound]));
  marks.acknowledged(marks.begin());
  for (const mark of [marks.begin(), marks.begin()]) {
    marks.failed(mark, Object.assign(new Error(), { code: MARK_GONE }));
  }
  assert.deepEqual(heard, [[0, false], [1, true]]);
  assert.deepEqual(marks.begin().seen, []);
});

/** Writes to a server that names each of `lives` in turn, and then stays in the last. */
async function writesIn(...lives: string[]) {
  const marks = new Marks(), sent: (readonly unknown[])[] = [];
  const execute = (
    { text, values = [] }: { text: string; values?: readonly unknown[] },
  ) => {
    if (text.includes("pg_proc")) return Promise.resolve([{ life: "first" }]);
    const detail = lives[sent.push(values) - 1];
    if (detail === undefined) return Promise.resolve([{ result: 1 }]);
    const cause = { code: OTHER_LIFE, detail };
    return Promise.reject(new Error("another life", { cause }));
  };
  const writes = new GuardedWrites(execute, marks, "public", 1_000);
  await writes.open(true);
  const write = (table: string, life?: number) =>
    writes.run(`DELETE FROM public.durable_${table}`, [], { life });
  return { write, lifeNames: () => sent.map((values) => values.at(-6)) };
}

Deno.test("a write is tried once more in a new life of the database, unless it rests on the old one", async () => {
  const free = await writesIn("second");
  await free.write("lease");
  assert.deepEqual(free.lifeNames(), ["first", "second"]);

  const bound = await writesIn("second");
  await assert.rejects(bound.write("lease", 0), LifeEnded);
  assert.deepEqual(bound.lifeNames(), ["first"]);

  const changing = await writesIn("second", "third");
  await assert.rejects(changing.write("lease"), /another life/);
});

Deno.test("a write to an unlogged table leaves no mark", async () => {
  const { write, lifeNames } = await writesIn();
  await write("relay");
  await write("lease");
  assert.deepEqual(lifeNames(), [null, "first"]);
});
