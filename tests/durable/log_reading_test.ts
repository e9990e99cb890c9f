/**
 * Readers of one log, over tables that the test writes and replaces by hand.
 *
 * @module
 */
import assert from "node:assert/strict";
import {
  ENDLESS,
  type LogPage,
  PAGE_CHARS,
  type PipeBatch,
  type RunChange,
} from "../../src/durable/format/logs.ts";
import { newBookkeeping } from "../../src/durable/format/record.ts";
import { LogReader, Readers } from "../../src/durable/logs/reader.ts";
import { LogAccess } from "../../src/durable/store/log_access.ts";
import {
  applyChanges,
  readPages,
  writeBatch,
} from "../../src/durable/store/log_rules.ts";
import { MemoryLogs } from "../../src/durable/store/memory/memory_logs.ts";
import { VirtualClock } from "../../src/sim/mod.ts";

const id = "chat/1", name = "answer";

/** The state of an actor whose run "first" is under way. */
const state = JSON.stringify({
  machine: {
    snapshot: {
      children: {
        think: { effectId: "first", snapshot: { status: "active" } },
      },
    },
    timers: [],
  },
  bookkeeping: {
    ...newBookkeeping("1"),
    runs: [{ log: name, work: "think", id: "first", number: 1 }],
  },
});

class Bench {
  readonly clock = new VirtualClock();
  tables = new MemoryLogs().of(id);
  isDown = false;
  /** Changes each page on its way to the reader. */
  answer = (page: LogPage) => page;
  readonly access = new LogAccess({
    load: () => Promise.resolve({ seq: this.tables.seq(), state } as never),
    listLogs: () => assert.fail(),
    writeLogs: () => assert.fail(),
    readLogs: (queries) =>
      this.isDown ? Promise.reject(new Error("down")) : Promise.resolve(
        readPages(() => this.tables, queries).map(this.answer),
      ),
  });
  readonly log = new LogReader<string>(id, name, {
    clock: this.clock,
    readers: new Readers(),
    references: undefined as never,
    source: () => this.access,
  });

  pipe(values: Iterable<string>, more: Partial<PipeBatch> = {}) {
    const bodies = [...values].map((value) => JSON.stringify(value));
    const pipe = { lease: "a", generation: 1, offset: 0, continues: false };
    const batch = { id, name, bodies, keep: ENDLESS, ...pipe, ...more };
    return writeBatch(this.tables, batch);
  }

  record(change: Omit<RunChange, "name">) {
    applyChanges(this.tables, { writes: [], runs: [{ name, ...change }] });
  }

  /** Collects the values that a loop gets, and then how it ends. */
  follow(options: object) {
    const got: string[] = [];
    (async () => {
      for await (const { value } of this.log.follow(options)) got.push(value);
    })().then(() => got.push("end"), ({ code }) => got.push(code));
    return got;
  }

  async poll() {
    this.access.changed(id);
    await this.clock.advanceAsync(200);
  }
}

Deno.test("a failure of the store repeats no entry of a piped log", async () => {
  const bench = new Bench();
  bench.pipe("ab");
  const got = bench.follow({});
  await bench.poll();
  bench.isDown = true;
  await bench.poll();
  bench.isDown = false;
  bench.pipe("c", { offset: 2 });
  await bench.clock.advanceAsync(2_000);
  assert.deepEqual(got, ["a", "b", "c"]);
});

Deno.test("a loop throws replaced if the store has lost its entries, and the run then succeeds without any", async () => {
  const bench = new Bench();
  bench.record({ begun: { id: "first" } });
  bench.pipe("ab", { run: "first" });
  const got = bench.follow({ untilEnd: true });
  await bench.poll();
  bench.tables = new MemoryLogs().of(id);
  bench.record({ begun: { id: "first" } });
  bench.record({ ended: "done" });
  await bench.poll();
  assert.deepEqual(got, ["a", "b", "replaced"]);
});

Deno.test("a loop throws unrecorded if it reads through a node that knows no runs", async () => {
  const bench = new Bench();
  bench.answer = ({ run: _, ...page }) => page;
  bench.pipe("ab");
  const got = bench.follow({ untilEnd: true });
  await bench.poll();
  assert.deepEqual(got, ["unrecorded"]);
});

Deno.test("an actor is followed only until its last loop has ended", async () => {
  const bench = new Bench();
  const loops = [new AbortController(), new AbortController()];
  for (const { signal } of loops) bench.follow({ signal });
  for (const loop of loops) {
    await bench.poll();
    assert.deepEqual([...bench.access.followed.keys()], [id]);
    loop.abort();
  }
  assert.equal(bench.access.followed.size, 0);
});

Deno.test("a limited read of the last entries keeps the newest that fit", async () => {
  const bench = new Bench();
  bench.pipe([..."abcd"].map((letter) => letter.repeat(PAGE_CHARS / 2)));
  const { entries } = await bench.clock.settle(
    bench.log.part({ last: 4 }, PAGE_CHARS),
  );
  assert.equal(entries.at(-1)!.n, 4);
  assert.ok(entries.length <= 2, `${entries.length} entries`);
});

Deno.test("a pipe learns of a gap if the store has gone back to the run before its own", () => {
  const bench = new Bench();
  bench.record({ begun: { id: "first" } });
  bench.pipe("a", { run: "first" });
  const lost = { run: "second", generation: 2, offset: 2, after: 3 };
  assert.equal(bench.pipe("d", lost), "gap");
});

Deno.test("the end of a run that the store doesn't know creates no log", () => {
  const bench = new Bench();
  bench.record({ ended: "unrecorded" });
  assert.equal(bench.tables.head(name), undefined);
});
